hypothesis: The cluster keeps serving when its leader is killed, paused, partitioned or restarted.
method:
  - {fault: kill, targets: leader, seconds: 1}
  - {fault: pause, targets: leader}
  - {fault: partition, targets: leader}
  - {fault: restart, targets: leader, seconds: 1}
checks: {max_failed_requests: 0, max_window_ms: 1500}

hypothesis: The cluster keeps serving when one thread of its leader hangs.
method:
  - {fault: deadlock, targets: leader, thread: log, seconds: 5}
  - {fault: deadlock, targets: leader, thread: raft, seconds: 5}
  - {fault: deadlock, targets: leader, thread: apply, seconds: 5}
checks: {min_availability_percent: 99.9, max_window_ms: 3000}

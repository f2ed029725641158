hypothesis: When the leader is killed, no request fails and writes resume within 300 ms.
workload: {rate: 100}
rounds: 30
method:
  - {fault: kill, targets: leader, seconds: 1}
checks: {max_failed_requests: 0, max_window_ms: 300}

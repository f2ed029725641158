hypothesis: One slow disk does not stall the cluster.
method:
  - {fault: slow_sync, targets: follower, delay_ms: 1000, seconds: 5}
  - {fault: slow_sync, targets: leader, delay_ms: 100, seconds: 5}
  - {fault: slow_sync, targets: leader, delay_ms: 10000, seconds: 10}
checks: {min_availability_percent: 99.9, max_window_ms: 3000}

hypothesis: A leader that is partitioned, in both directions or in one, is replaced.
method:
  - {fault: partition, targets: leader, seconds: 8}
  - {fault: partition, targets: leader, shape: inbound, seconds: 8}
  - {fault: partition, targets: leader, shape: outbound, seconds: 8}
checks: {min_availability_percent: 99.9, max_window_ms: 1500}

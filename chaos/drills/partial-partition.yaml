hypothesis: Leadership stays stable when the leader and one follower cannot reach each other.
method:
  - {fault: partition, targets: leader, shape: partial, seconds: 12}
checks: {min_availability_percent: 99.9, max_elections: 1}

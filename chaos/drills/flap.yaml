hypothesis: A node with flapping links causes one leader change, not one per flap.
method:
  - {fault: flap, targets: leader, seconds: 16}
checks: {min_availability_percent: 99.9, max_elections: 2}

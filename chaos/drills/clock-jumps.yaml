hypothesis: A leader whose wall clock jumps hands over once, and no request and no task fails.
method:
  - {fault: clock_jump, targets: leader, offset_seconds: 3600, seconds: 5}
  - {fault: clock_jump, targets: leader, offset_seconds: -3600, seconds: 5}
  - {fault: clock_jump, targets: follower, offset_seconds: 30, seconds: 5}
checks: {max_failed_requests: 0, max_failed_tasks: 0, max_elections: 2}

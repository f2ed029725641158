hypothesis: A paused node is replaced, and serves no stale data when it resumes.
method:
  - {fault: pause, targets: leader, seconds: 1}
  - {fault: pause, targets: leader, seconds: 10}
  - {fault: pause, targets: follower, seconds: 10}
checks: {min_availability_percent: 99.9, max_window_ms: 1500}

hypothesis: Five nodes survive the simultaneous loss of the leader and a follower.
nodes: 5
rounds: 3
method:
  - {fault: kill, targets: minority}
checks: {max_failed_requests: 0, max_window_ms: 1500}

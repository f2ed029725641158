hypothesis: Killing a follower does not affect clients.
rounds: 5
method:
  - {fault: kill, targets: follower}
checks: {max_failed_requests: 0, max_window_ms: 300, max_elections: 0}

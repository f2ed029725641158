hypothesis: Clocks that are wrong by a year, on the leader or on all nodes, delete no task and fail no waiting agent.
settings: {journal.fold_after_seconds: 1}
workload: {waiting_agents: 50}
method:
  - {fault: wrong_clock, targets: leader, offset_seconds: 31536000, seconds: 5}
  - {fault: wrong_clock, targets: leader, offset_seconds: -31536000, seconds: 5}
  - {fault: wrong_clock, targets: all, offset_seconds: 31536000, seconds: 8}
  - {fault: wrong_clock, targets: all, offset_seconds: -31536000, seconds: 5}
  # Retention now meets the tasks that were stamped a year ago.
  - {fault: wrong_clock, targets: follower, offset_seconds: 31536000, seconds: 5}
checks: {max_failed_requests: 0, max_failed_tasks: 0, max_elections: 2}

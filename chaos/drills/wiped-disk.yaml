hypothesis: A member that lost its disk returns with an empty one, and no request fails.
settings: {journal.fold_after_seconds: 1}
workload: {waiting_agents: 50}
method:
  - {fault: wipe, targets: leader}
checks: {max_failed_requests: 0}

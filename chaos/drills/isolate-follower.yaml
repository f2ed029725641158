hypothesis: A follower that is partitioned until it needs a snapshot returns without an election.
settings: {cluster.log_entries: 1000}
workload: {task_percent: 50}
method:
  - {fault: partition, targets: follower, seconds: 35}
checks: {min_availability_percent: 99.9, max_elections: 0}

hypothesis: Moving every node to the next state machine version fails no request.
# One program plays both versions; ./cluster/rehearse upgrade does the same with two builds.
settings: {cluster.compat_version: 6}
method:
  - {fault: upgrade, targets: each}
checks: {max_failed_requests: 0, max_failed_tasks: 0}

hypothesis: When all nodes pause for a second, as on an overloaded machine, requests wait and none is rejected.
rounds: 3
method:
  - {fault: pause, targets: all, seconds: 1, expect: no_writes}
checks: {max_failed_requests: 0}

hypothesis: An overloaded cluster still accepts some tasks, completes all that it accepted, and recovers.
workload: {rate: 20}
method:
  - {fault: overload, rate: 700, seconds: 10, quiet_seconds: 10}
checks: {max_failed_tasks: 0, max_elections: 0}
rollback: {recovery_seconds: 30}

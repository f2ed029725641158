hypothesis: A power failure that reaches the nodes one after the other fails no task, and loses no message of a waiting agent.
settings: {journal.fold_after_seconds: 1}
workload: {waiting_agents: 50}
method:
  - {fault: staggered_crash, delay_ms: 50, seconds: 0.5, quiet_seconds: 5, expect: no_writes}
  - {fault: staggered_crash, delay_ms: 450, seconds: 0.5, quiet_seconds: 5, expect: no_writes}
  - {fault: staggered_crash, delay_ms: 1500, seconds: 0.5, quiet_seconds: 5, expect: no_writes}
checks: {max_failed_tasks: 0}

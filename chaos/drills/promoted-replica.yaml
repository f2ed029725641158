hypothesis: After a failover to a replica that lags, PostgreSQL gets every task, journal entry and ledger row again.
settings: {journal.fold_after_seconds: 1}
workload: {chat_percent: 20, waiting_agents: 50}
method:
  - {fault: postgres_failover, seconds: 20}
  - {fault: postgres_failover, seconds: 3}
checks: {max_failed_requests: 0, max_failed_tasks: 0}

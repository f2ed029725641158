hypothesis: No request needs PostgreSQL, which receives every task exactly once after it recovers.
method:
  - {fault: postgres_slow, delay_ms: 500, seconds: 8}
  - {fault: postgres_read_only, seconds: 8}
  - {fault: postgres_down, mode: stop, seconds: 0}
  - {fault: postgres_down, seconds: 20}
checks: {max_failed_requests: 0, max_failed_tasks: 0}

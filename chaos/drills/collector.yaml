hypothesis: While the trace collector is down, nodes drop spans and no request is affected; export resumes when it returns.
settings: {traces.per_second: 100}
workload: {task_percent: 80}
method:
  - {fault: collector_down, manner: refuses}
  - {fault: collector_down, manner: hangs}
checks: {max_failed_requests: 0, max_elections: 0}

hypothesis: WebSocket clients that read nothing do not delay other clients.
workload: {task_percent: 80}
method:
  - {fault: slow_consumers, targets: all, clients: 10}
checks: {max_failed_requests: 0, max_window_ms: 300}

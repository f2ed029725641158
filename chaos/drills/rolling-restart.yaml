hypothesis: Transferring leadership and restarting every node in turn fails no request.
rounds: 2
method:
  - {fault: transfer_leadership}
  - {fault: restart, targets: each, seconds: 1}
checks: {max_failed_requests: 0, max_failed_tasks: 0, max_window_ms: 300}

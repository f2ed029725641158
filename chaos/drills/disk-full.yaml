hypothesis: A full disk raises an alarm, fails no request, and needs only free space to recover.
method:
  - {fault: disk_full, targets: leader, seconds: 5}
checks: {max_failed_requests: 0}

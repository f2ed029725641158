hypothesis: A crash just before the log is written, or synced, or during a snapshot, loses nothing.
settings: {cluster.log_entries: 1000}
rounds: 2
method:
  - {fault: crash_at, targets: leader, point: before_write}
  - {fault: crash_at, targets: leader, point: before_sync}
  - {fault: crash_at, targets: follower, point: before_sync}
  - {fault: crash_at, targets: leader, point: before_rename}
  - {fault: crash_at, targets: follower, point: before_unlink}
checks: {max_failed_requests: 0}

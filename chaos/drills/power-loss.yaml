hypothesis: All acknowledged writes survive a simultaneous power loss on all nodes.
method:
  # Without PostgreSQL, the logs hold the only copy.
  - fault: postgres_down
    during:
      - {fault: power_loss, targets: all, seconds: 0.5, expect: no_writes}

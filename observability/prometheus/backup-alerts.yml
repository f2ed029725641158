# For the backup timers of the Debian package and of Compose, which report through the node exporter's textfile collector.
# Kubernetes has its own rule. Remove this file from rule_files if you monitor your backups in another way.
groups:
  - name: amas-backup
    rules:
      - alert: AmasBackupMissing
        # One day, plus the time that a backup may take.
        expr: |
          time() - max by (job) (amas_backup_last_success_timestamp_seconds) > 26 * 3600
          or absent(amas_backup_last_success_timestamp_seconds)
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "No scheduled backup has succeeded for 27 hours, or none is reported."
          runbook: observability/runbooks.md#amasbackupmissing
          dashboard: /d/amas-data

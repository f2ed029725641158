# From kube-state-metrics. Silent without the backup component.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: amas-backup
spec:
  groups:
    - name: amas-backup
      rules:
        - alert: AmasBackupMissing
          # One day, plus the time the job may take to start and run.
          expr: |
            time() - max by (namespace) ({__name__=~"kube_cronjob_(created|status_last_successful_time)", cronjob="amas-backup"})
              > 27 * 3600
          labels: {severity: ticket}
          annotations:
            summary: "No backup job in namespace {{ $labels.namespace }} has succeeded for 27 hours."
            runbook: k8s/README.md#backup-and-recovery

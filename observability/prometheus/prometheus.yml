# One job is one cluster, and its name begins with "amas". Paths are relative to this file.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [recording.yml, alerts.yml, backup-alerts.yml]

alerting:
  alertmanagers:
    - file_sd_configs:
        - files: [targets/alertmanager.yml]

scrape_configs:
  # Scrape each node directly, never the load balancer.
  - job_name: amas
    authorization:
      # amas keys create prometheus --scope system:monitor
      credentials_file: amas-key
    file_sd_configs:
      - files: [targets/amas.yml]
  # The node exporter of the machine that runs amas-backup.timer.
  - job_name: backup
    params: {"collect[]": [textfile]}
    file_sd_configs:
      - files: [targets/backup.yml]
  # This target exists only while amas-drill runs with --metrics-port.
  - job_name: drill
    file_sd_configs:
      - files: [targets/drill.yml]

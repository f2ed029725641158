# The rules are those of observability/prometheus.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [/etc/prometheus/rules/recording.yml, /etc/prometheus/rules/alerts.yml, /etc/prometheus/rules/backup-alerts.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ["alertmanager:9093"]}]
scrape_configs:
  - job_name: amas
    authorization: {credentials_file: /run/secrets/prometheus-key}
    static_configs:
      - {targets: ["node1:9090"], labels: {instance: node1}}
      - {targets: ["node2:9090"], labels: {instance: node2}}
      - {targets: ["node3:9090"], labels: {instance: node3}}
  - {job_name: haproxy, static_configs: [{targets: ["haproxy:8404"]}]}
  - {job_name: machine, static_configs: [{targets: ["node-exporter:9100"]}]}
  - {job_name: postgres, static_configs: [{targets: ["postgres-exporter:9187"]}]}
  # By DNS, so that there is no target without the profile.
  - {job_name: redis, dns_sd_configs: [{names: [redis-exporter], type: A, port: 9121, refresh_interval: 10s}]}
  - {job_name: cadvisor, dns_sd_configs: [{names: [cadvisor], type: A, port: 8080, refresh_interval: 10s}]}

# For promtool: of a job that succeeds, one that has ceased to, and one that never has, the last two are told.
rule_files: [rules.yaml]
evaluation_interval: 1h
tests:
  - interval: 1h
    input_series:
      - {series: 'kube_cronjob_created{namespace="sound", cronjob="amas-backup"}', values: 0x30}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="sound", cronjob="amas-backup"}', values: 0x24 90000x5}
      - {series: 'kube_cronjob_created{namespace="ceased", cronjob="amas-backup"}', values: 0x30}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="ceased", cronjob="amas-backup"}', values: 3600x30}
      - {series: 'kube_cronjob_created{namespace="never", cronjob="amas-backup"}', values: 0x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 27h, exp_samples: []}
      - expr: count by (namespace) (ALERTS)
        eval_time: 29h
        exp_samples: [{labels: '{namespace="ceased"}', value: 1}, {labels: '{namespace="never"}', value: 1}]

# Values for prometheus-adapter's Helm chart: they serve the autoscaler's three metrics.
rules:
  custom:
    - seriesQuery: http_server_active_requests{job=~"amas.*"}
      resources: {template: <<.Resource>>}
      metricsQuery: sum by (<<.GroupBy>>) (avg_over_time(<<.Series>>{<<.LabelMatchers>>}[1m]))
  external:
    # Every node reports the queue of the whole cluster.
    - seriesQuery: amas_task_queue_depth
      resources: {template: <<.Resource>>}
      metricsQuery: max(<<.Series>>{<<.LabelMatchers>>})
    # Every node reports the same forecast.
    - seriesQuery: amas_recommended_nodes
      resources: {template: <<.Resource>>}
      metricsQuery: max(<<.Series>>{<<.LabelMatchers>>})

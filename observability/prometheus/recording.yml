# SLOs: 99.9% of requests get no 5xx, and 99% of requests of class "immediate" complete within 500 ms.
# Longer windows sum the five-minute rates, so that a busy hour weighs more than a quiet one.
groups:
  - name: amas-service-levels
    rules:
      - record: job:amas_requests:rate5m
        expr: sum by (job) (rate(http_server_request_duration_seconds_count{job=~"amas.*", amas_request_class!="probe"}[5m]))
      - record: job:amas_errors:rate5m
        expr: |
          sum by (job) (rate(http_server_request_duration_seconds_count{job=~"amas.*", amas_request_class!="probe", http_response_status_code=~"5.."}[5m]))
          or 0 * job:amas_requests:rate5m
      - record: job:amas_immediate_requests:rate5m
        expr: sum by (job) (rate(http_server_request_duration_seconds_count{amas_request_class="immediate"}[5m]))
      - record: job:amas_slow_requests:rate5m
        expr: |
          job:amas_immediate_requests:rate5m
          - sum by (job) (rate(http_server_request_duration_seconds_bucket{amas_request_class="immediate", le="0.5"}[5m]))

      - record: job:amas_errors_per_request:ratio_rate5m
        expr: job:amas_errors:rate5m / job:amas_requests:rate5m
      - record: job:amas_errors_per_request:ratio_rate30m
        expr: sum_over_time(job:amas_errors:rate5m[30m]) / sum_over_time(job:amas_requests:rate5m[30m])
      - record: job:amas_errors_per_request:ratio_rate1h
        expr: sum_over_time(job:amas_errors:rate5m[1h]) / sum_over_time(job:amas_requests:rate5m[1h])
      - record: job:amas_errors_per_request:ratio_rate2h
        expr: sum_over_time(job:amas_errors:rate5m[2h]) / sum_over_time(job:amas_requests:rate5m[2h])
      - record: job:amas_errors_per_request:ratio_rate6h
        expr: sum_over_time(job:amas_errors:rate5m[6h]) / sum_over_time(job:amas_requests:rate5m[6h])
      - record: job:amas_errors_per_request:ratio_rate1d
        expr: sum_over_time(job:amas_errors:rate5m[1d]) / sum_over_time(job:amas_requests:rate5m[1d])
      - record: job:amas_errors_per_request:ratio_rate3d
        expr: sum_over_time(job:amas_errors:rate5m[3d]) / sum_over_time(job:amas_requests:rate5m[3d])
      - record: job:amas_errors_per_request:ratio_rate30d
        expr: sum_over_time(job:amas_errors:rate5m[30d]) / sum_over_time(job:amas_requests:rate5m[30d])

      - record: job:amas_slow_per_request:ratio_rate5m
        expr: job:amas_slow_requests:rate5m / job:amas_immediate_requests:rate5m
      - record: job:amas_slow_per_request:ratio_rate30m
        expr: sum_over_time(job:amas_slow_requests:rate5m[30m]) / sum_over_time(job:amas_immediate_requests:rate5m[30m])
      - record: job:amas_slow_per_request:ratio_rate1h
        expr: sum_over_time(job:amas_slow_requests:rate5m[1h]) / sum_over_time(job:amas_immediate_requests:rate5m[1h])
      - record: job:amas_slow_per_request:ratio_rate6h
        expr: sum_over_time(job:amas_slow_requests:rate5m[6h]) / sum_over_time(job:amas_immediate_requests:rate5m[6h])

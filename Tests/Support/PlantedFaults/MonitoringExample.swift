/// A service that is monitored as it should be.
public enum MonitoringExample {
    public static let alerts = PlantedProject(["good.yml": rules])

    public static let exposition = """
        # HELP go_goroutines Number of goroutines that currently exist.
        # TYPE go_goroutines gauge
        go_goroutines 42
        # HELP http_requests_total Requests answered, by route and status code.
        # TYPE http_requests_total counter
        http_requests_total{code="200",method="GET",route="/products/:id"} 84213
        http_requests_total{code="404",method="GET",route="/products/:id"} 311
        http_requests_total{code="500",method="POST",route="/orders"} 2
        http_requests_total{code="201",method="POST",route="/orders"} 9124
        # HELP http_request_duration_seconds How long requests take, from the last byte of the request.
        # TYPE http_request_duration_seconds histogram
        http_request_duration_seconds_bucket{route="/orders",le="0.05"} 7200
        http_request_duration_seconds_bucket{route="/orders",le="0.2"} 9000
        http_request_duration_seconds_bucket{route="/orders",le="1"} 9120
        http_request_duration_seconds_bucket{route="/orders",le="+Inf"} 9126
        http_request_duration_seconds_sum{route="/orders"} 402.118
        http_request_duration_seconds_count{route="/orders"} 9126
        http_request_duration_seconds_bucket{route="/products/:id",le="0.05"} 84000
        http_request_duration_seconds_bucket{route="/products/:id",le="0.2"} 84500
        http_request_duration_seconds_bucket{route="/products/:id",le="1"} 84524
        http_request_duration_seconds_bucket{route="/products/:id",le="+Inf"} 84524
        http_request_duration_seconds_sum{route="/products/:id"} 912.5
        http_request_duration_seconds_count{route="/products/:id"} 84524
        # HELP http_requests_in_flight Requests that are being answered.
        # TYPE http_requests_in_flight gauge
        http_requests_in_flight 7
        # HELP db_query_duration_seconds How long queries take.
        # TYPE db_query_duration_seconds summary
        db_query_duration_seconds{quantile="0.5"} 0.0021
        db_query_duration_seconds{quantile="0.99"} NaN
        db_query_duration_seconds_sum 88.25
        db_query_duration_seconds_count 40211
        # HELP cache_hit_ratio Share of look-ups that the cache answers.
        # TYPE cache_hit_ratio gauge
        cache_hit_ratio 0.931
        # HELP queue_oldest_age_seconds Age of the oldest order that waits, after \\"\\\\n\\".
        # TYPE queue_oldest_age_seconds gauge
        queue_oldest_age_seconds 1.5e-2
        # HELP shop_build_info The version that runs.
        # TYPE shop_build_info gauge
        shop_build_info{revision="4f2a9c1",version="2.14.0"} 1
        # HELP process_cpu_seconds_total Total user and system CPU time spent in seconds.
        # TYPE process_cpu_seconds_total counter
        process_cpu_seconds_total 812.42
        # HELP process_max_fds Maximum number of open file descriptors.
        # TYPE process_max_fds gauge
        process_max_fds 1.048576e+06
        # HELP process_open_fds Number of open file descriptors.
        # TYPE process_open_fds gauge
        process_open_fds 61
        # HELP process_resident_memory_bytes Resident memory size in bytes.
        # TYPE process_resident_memory_bytes gauge
        process_resident_memory_bytes 9.4208e+07

        """

    public static let rules = """
        groups:
          - name: shop.recording
            interval: 30s
            rules:
              - record: job:http_requests:rate5m
                expr: sum by (job) (rate(http_requests_total[5m]))
              - record: code:http_requests:increase1h
                expr: sum by (code) (increase(http_requests_total{code=~"2.."}[1h]))
              - record: code:http_requests:increase1h
                expr: sum by (code) (increase(http_requests_total{code=~"5.."}[1h]))
          - name: shop.alerts
            rules:
              - alert: ShopErrors
                expr: |
                  sum by (job) (rate(http_requests_total{job="shop", code=~"5.."}[5m]))
                    /
                  sum by (job) (rate(http_requests_total{job="shop"}[5m])) > 0.01
                for: 10m
                labels:
                  severity: critical
                annotations:
                  summary: "{{ $labels.job }} fails {{ $value | humanizePercentage }} of its requests"
                  runbook_url: https://runbooks.example.com/shop-errors
              - alert: ShopErrors
                expr: job:http_requests:error_ratio5m > 0.001
                for: 1h
                labels:
                  severity: warning
                annotations:
                  summary: "{{ $labels.job }} fails more requests than usual"
              - alert: ShopSlow
                expr: |
                  histogram_quantile(0.99, sum by (le, route) (rate(http_request_duration_seconds_bucket[10m]))) > 0.5
                for: 15m
                labels: {severity: warning}
                annotations: {summary: "{{ $labels.route }} takes {{ $value | humanizeDuration }}"}
              - alert: ShopGone
                expr: absent(up{job="shop"} == 1)
                for: 2m
                labels: {severity: critical}
                annotations:
                  description: No instance of the shop is up.
                  runbook_url: https://runbooks.example.com/shop-gone
              - alert: DiskFull
                expr: |-
                  node_filesystem_avail_bytes{fstype!=""} / node_filesystem_size_bytes{fstype!=""} * 100 < 3
                    and on (instance, device, mountpoint)
                  node_filesystem_readonly{fstype!=""} == 0
                for: 30m
                labels: {severity: critical}
                annotations:
                  summary: "{{ $labels.device }} on {{ $labels.instance }} is nearly full"
                  runbook_url: https://runbooks.example.com/disk
              - alert: CertificateExpires
                expr: probe_ssl_earliest_cert_expiry - time() < 14 * 86400
                labels: {severity: warning}
                annotations: {summary: "The certificate of {{ $labels.instance }} expires soon"}
              - alert: ContainerMemory
                expr: container_memory_working_set_bytes / (container_spec_memory_limit_bytes > 0) > 0.9
                for: 15m
                labels: {severity: warning}
                annotations: {summary: "{{ $labels.pod }} nears its limit"}
              - alert: LeaderChanges
                expr: |
                  increase(
                    (max without (instance) (leader_changes_total) or 0 * absent(leader_changes_total))[15m:1m]
                  ) >= 4
                for: 5m
                labels: {severity: warning}
                annotations: {summary: The cluster changes its leader again and again}
              - alert: RestartLoop
                expr: changes(process_start_time_seconds{job=~"shop|cart"}[15m]) > 2
                labels: {severity: warning}
                annotations: {summary: "{{ $labels.instance }} restarts again and again"}
              - alert: Corruption
                expr: wal_corruptions_total > 0
                for: 0m
                labels: {severity: page}
                annotations:
                  summary: "{{ $labels.instance }} has lost data"
                  runbook: Stop writing and call the database team
              - alert: Watchdog
                expr: vector(1)
                labels: {severity: none}
                annotations: {summary: Alerting works}
        """
}

/// Input with faults, each beside the rules that must find it.
public enum MonitoringFaults {
    /// Served as text/html, which is a fault of its own.
    public static let exposition: [(line: String, rules: [String])] = [
        ("# HELP http_requests_total Requests answered, by route and code.", ["metrics.media-type"]),
        ("# TYPE http_requests_total counter", []),
        ("http_requests_total{route=\"/\",code=\"200\"} 1027", []),
        ("http_requests_total{route=\"/\",code=\"500\"} 3", []),
        ("http_requests_total{code=\"200\",route=\"/\"} 1028", ["metric.duplicate"]),
        ("# HELP checkout_duration_seconds How long a checkout takes.", []),
        ("# TYPE checkout_duration_seconds histogram", []),
        ("checkout_duration_seconds_bucket{le=\"0.1\"} 10", ["metric.histogram-infinity"]),
        ("checkout_duration_seconds_bucket{le=\"0.5\"} 30", []),
        ("checkout_duration_seconds_sum 12.5", []),
        ("checkout_duration_seconds_count 40", []),
        ("# HELP payment_duration_seconds How long a payment takes.", []),
        ("# TYPE payment_duration_seconds histogram", []),
        ("payment_duration_seconds_bucket{le=\"0.1\"} 10", []),
        ("payment_duration_seconds_bucket{le=\"0.5\"} 8", ["metric.histogram"]),
        ("payment_duration_seconds_bucket{le=\"+Inf\"} 20", []),
        ("payment_duration_seconds_sum 9.25", []),
        ("payment_duration_seconds_count 20", []),
        ("# HELP orders Orders placed.", ["metric.counter-name"]),
        ("# TYPE orders counter", []),
        ("orders 12", []),
        ("# HELP waiting_total Orders that wait.", ["metric.gauge-total"]),
        ("# TYPE waiting_total gauge", []),
        ("waiting_total 4", []),
        ("# HELP search_time_milliseconds How long the last search took.", ["metric.unit"]),
        ("# TYPE search_time_milliseconds gauge", []),
        ("search_time_milliseconds 31", []),
        ("# HELP import_duration How long the last import took.", ["metric.no-unit"]),
        ("# TYPE import_duration gauge", []),
        ("import_duration 31", []),
        ("# TYPE cache_entries gauge", ["metric.no-help"]),
        ("cache_entries 31", []),
        ("# HELP cache_bytes Bytes in the cache.", ["metric.no-type"]),
        ("cache_bytes 31000", []),
        ("# HELP logins_total Logins by user.", ["metric.unbounded-label"]),
        ("# TYPE logins_total counter", []),
        ("logins_total{user=\"ada@example.org\"} 1", []),
        ("logins_total{user=\"alan@example.org\"} 1", []),
        ("logins_total{user=\"grace@example.com\"} 2", []),
        ("# HELP workers Workers by state.", ["metric.target-label"]),
        ("# TYPE workers gauge", []),
        ("workers{instance=\"a\",state=\"busy\"} 1", []),
        ("# HELP mails_sent_total Mails sent.", []),
        ("# TYPE mails_sent_total counter", []),
        ("mails_sent_total{kind=\"order\"} 1", []),
        ("mails_sent_total 7", ["metric.uneven-labels"]),
        ("# HELP refunds_total Refunds.", []),
        ("# TYPE refunds_total counter", []),
        ("refunds_total -1", ["metric.counter-value"]),
        ("# HELP backup_bytes Size of the last backup.", []),
        ("# TYPE backup_bytes gauge", []),
        ("backup_bytes 12 1700000000", ["metric.timestamp-unit"]),
        ("# HELP outside_celsius Temperature outside.", []),
        ("# TYPE outside_celsius gauge", []),
        ("outside_celsius 12 1700000000000", ["metric.timestamp"]),
        ("# HELP ordersInQueue Orders in the queue.", ["metric.name"]),
        ("# TYPE ordersInQueue gauge", []),
        ("ordersInQueue 12", []),
        ("broken{a=1} 2", ["metrics.refused"]),
        ("http_requests_total{route=\"/late\",code=\"200\"} 1", ["metrics.disorder"]),
    ]

    public static let served = exposition.map { $0.line + "\n" }.joined()

    /// Behind `#!` stand the rules that must find a fault in this line.
    public static let rules = """
        groups:
          - name: shop
            rules:
              - record: error_ratio #! rules.record-name
                expr: sum(rate(http_requests_total{code=~"5.."}[5m])) / sum(rate(http_requests_total[5m]))
              - alert: NoCondition
                expr: sum(rate(http_requests_total{code=~"5.."}[5m])) #! alert.no-threshold
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Requests fail}
              - alert: SaysNothing #! alert.no-severity alert.no-summary
                expr: job:errors:rate5m > 3
                for: 5m
              - alert: WakesYouUp #! alert.no-runbook
                expr: node_load1 > 4 #! alert.no-for alert.cause
                labels: {severity: critical}
                annotations: {summary: Much to do}
              - alert: Gap
                expr: sum by (job) (rate(http_requests_total[5m])) < 1
                for: 5m
                labels:
                  severity: warning
                  rate: "{{ $value }}" #! alert.value-in-label
                annotations:
                  summary: "{{ $labels.job }} is idle"
                  description: "{{ $labels.instance }} is idle" #! alert.lost-label
              - alert: Never
                expr: sum(rate(orders_total{code=~"5.."}[5m])) / sum(rate(orders_total[5m])) > 5 #! alert.unreachable-threshold
                for: 5m
                labels: {severity: warning}
                annotations: {summary: More than 5 % fail}
              - alert: MemoryFull
                expr: container_memory_rss / container_spec_memory_limit_bytes > 0.9 #! alert.zero-divisor
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Memory runs out}
              - alert: ManyErrors
                expr: sum(errors_total) > 100 #! promql.raw-counter
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Many errors}
              - alert: MemoryGrows
                expr: rate(process_resident_memory_bytes[1h]) > 1000 #! promql.rate-of-gauge
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Memory grows}
              - alert: Busy
                expr: rate(sum(http_requests_total)[5m:1m]) > 1000 #! promql.sum-before-rate
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Many requests}
              - alert: Slow
                expr: histogram_quantile(0.99, sum by (job) (rate(order_seconds_bucket[5m]))) > 1 #! promql.lost-buckets
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Slow}
              - alert: Slower
                expr: histogram_quantile(99, sum by (le) (rate(order_seconds_bucket[5m]))) > 1 #! promql.quantile
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Slow}
              - alert: ServerErrors
                expr: rate(http_requests_total{code="5.."}[5m]) > 1 #! promql.literal-pattern
                for: 5m
                labels: {severity: warning}
                annotations: {summary: Errors}
              - alert: Refused
                expr: sum(rate(http_requests_total) > 1 #! rules.invalid
                for: 5 minutes #! rules.invalid
                labels: {severity: warning}
                annotation: {summary: Requests} #! rules.invalid
                annotations: {summary: Requests}
              - alert: ManyErrors #! rules.duplicate
                expr: increase(errors_total[1h]) > 100
                labels: {severity: warning}
                annotations: {summary: Many errors}
        """

    /// The faults of the exposition, when this address serves it.
    public static func planted(_ address: String) -> Set<Planted> {
        Set(exposition.enumerated().flatMap { place, line in line.rules.map { Planted($0, address, place + 1) } })
    }

    public static let alerts = PlantedProject(
        ["shop.yml": rules, "values.yaml": "groups: []\nrecord: no rule\n"],
        planted: Planted.marked(in: rules, path: "shop.yml"))
}

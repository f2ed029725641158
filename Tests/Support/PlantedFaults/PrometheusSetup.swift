import LoopbackServer

/// What a real Prometheus of its own needs for a test.
public enum PrometheusSetup {
    /// One alert that fires while a target is down, and one on a metric that does not exist.
    public static let alerts = """
        groups:
          - name: shop
            rules:
              - alert: InstanceDown
                expr: up == 0
                for: 0s
                labels: {severity: critical}
                annotations: {summary: "{{ $labels.job }} is down", runbook: Start it}
              - alert: Misspelt
                expr: rate(http_request_total[5m]) > 1
                for: 1m
                labels: {severity: warning}
                annotations: {summary: Much to do}
        """

    /// It scrapes a shop, and another target that does not answer.
    /// - Parameters:
    ///   - port: of the shop, on 127.0.0.1.
    ///   - more: lines at the end of the configuration.
    public static func files(scraping port: UInt16, rules: String, and more: String = "") throws -> PlantedProject {
        PlantedProject([
            "rules.yml": rules,
            "prometheus.yml": """
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [rules.yml]
            scrape_configs:
              - job_name: shop
                static_configs: [{targets: ["127.0.0.1:\(port)"]}]
              - job_name: gone
                static_configs: [{targets: ["127.0.0.1:\(try TestPort.next())"]}]
            \(more)
            """,
        ])
    }

    /// - Parameter folder: with the files, and for its data.
    public static func arguments(in folder: String, port: Int) -> [String] {
        [
            "--config.file=\(folder)/prometheus.yml", "--storage.tsdb.path=\(folder)/data",
            "--web.listen-address=127.0.0.1:\(port)", "--log.level=error",
        ]
    }

    /// What there is to say of it with ``alerts``.
    public static func planted(_ address: String) -> Set<Planted> {
        let rules = ["alert-firing", "no-alertmanager", "target-down", "unknown-metric"]
        return Set(rules.map { Planted("prometheus.\($0)", address, 1) })
    }
}

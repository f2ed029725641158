import AnalysisKit

/// Writes recording and alerting rules for the metrics that were found.
struct RulesWriter {
    let families: [MetricFamily]
    let objective: ServiceLevelObjective
    /// The job of the service, or nil for rules that hold for every job.
    let job: String?
    /// What 99 of 100 requests should stay below.
    let latencySeconds: Double?

    private struct Alert {
        var name: String
        var expression: String
        var pending: String
        var severity: String
        var summary: String
        var description: String
        var runbook: String
    }

    /// A rule file.
    var text: String {
        var recorded: [(name: String, expression: String)] = []
        var alerts = [targetDown]
        if let requests = RequestMetric.best(of: families) {
            recorded += errorRatios(requests)
            alerts += objective.reachableAlerts.map(burnAlert)
        }
        if let duration = families.first(where: { $0.isDuration && !$0.isFromLibrary }) {
            let name = "job_le:\(duration.name)_bucket:rate5m"
            recorded.append((name, "sum by (job, le) (rate(\(selector("\(duration.name)_bucket"))[5m]))"))
            if let latencySeconds { alerts.append(latencyAlert(name, latencySeconds)) }
        }
        alerts += resourceAlerts
        var lines = ["groups:"]
        if !recorded.isEmpty {
            lines += ["  - name: service.recording", "    rules:"]
            for rule in recorded { lines += ["      - record: \(rule.name)"] + block(rule.expression) }
        }
        lines += ["  - name: service.alerts", "    rules:"] + alerts.flatMap(self.lines)
        return lines.joined(separator: "\n") + "\n"
    }

    private func lines(_ alert: Alert) -> [String] {
        func quoted(_ text: String) -> String {
            "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\""
        }
        return ["      - alert: \(alert.name)"] + block(alert.expression) + [
            "        for: \(alert.pending)", "        labels:", "          severity: \(alert.severity)",
            "        annotations:", "          summary: \(quoted(alert.summary))",
            "          description: \(quoted(alert.description))", "          runbook: \(quoted(alert.runbook))",
        ]
    }

    private func block(_ expression: String) -> [String] {
        ["        expr: |-"] + expression.split(separator: "\n").map { "          \($0)" }
    }

    private func selector(_ name: String, _ matcher: String? = nil) -> String {
        let matchers = [job.map { "job=\"\($0)\"" }, matcher].compactMap(\.self)
        return matchers.isEmpty ? name : "\(name){\(matchers.joined(separator: ","))}"
    }

    // MARK: The service

    private static func errorRatio(_ window: String) -> String { "job:slo_errors_per_request:ratio_rate\(window)" }

    /// The share of failed requests over every window that an alert looks at.
    private func errorRatios(_ requests: RequestMetric) -> [(name: String, expression: String)] {
        let windows = objective.reachableAlerts.flatMap { [$0.shortWindow, $0.longWindow] }
        var seen: Set<String> = []
        return windows.filter { seen.insert($0).inserted }.map { window in
            let all = "sum by (job) (rate(\(selector(requests.name))[\(window)]))"
            let failed = "sum by (job) (rate(\(selector(requests.name, requests.failures))[\(window)]))"
            // Before the first failure there is no series of failures, and the share is 0 all the same.
            return (Self.errorRatio(window), "(\(failed) or 0 * \(all))\n  /\n\(all)")
        }
    }

    private func burnAlert(_ alert: ServiceLevelObjective.BurnRateAlert) -> Alert {
        let rate = Significant.text(alert.burnRate)
        let threshold = "\(rate) * \(objective.errorBudget)"
        return Alert(
            name: "ErrorBudgetBurn\(alert.name)",
            expression: "\(Self.errorRatio(alert.longWindow)) > \(threshold)\n  and\n"
                + "\(Self.errorRatio(alert.shortWindow)) > \(threshold)",
            pending: alert.pending, severity: alert.severity,
            summary: "{{ $labels.job }} fails more requests than its objective allows (burn rate above \(rate))",
            description: "{{ $value | humanizePercentage }} of all requests failed within \(alert.longWindow); "
                + "\(objective.percent) % in \(objective.windowDays) days are promised.",
            runbook: "Find the failing requests on the dashboard, then what changed when they began; undo that first.")
    }

    private func latencyAlert(_ recorded: String, _ seconds: Double) -> Alert {
        Alert(
            name: "LatencyHigh", expression: "histogram_quantile(0.99, \(recorded)) > \(seconds)", pending: "10m",
            severity: "ticket", summary: "{{ $labels.job }} answers slowly",
            description: "One request in a hundred takes longer than {{ $value | humanizeDuration }}.",
            runbook: "See on the dashboard whether load, a dependency or a release made it slow.")
    }

    private var targetDown: Alert {
        Alert(
            name: "TargetDown", expression: "\(selector("up")) == 0", pending: "5m", severity: "ticket",
            summary: "{{ $labels.instance }} of {{ $labels.job }} cannot be scraped",
            description: "The instance is down or out of reach; its other alerts are silent.",
            runbook: "Look at the instance's log and at the page Targets of Prometheus.")
    }

    // MARK: Resources

    /// Alerts for well-known metrics whose thresholds need no knowledge of the service.
    private var resourceAlerts: [Alert] {
        let names = Set(families.map(\.name))
        var alerts: [Alert] = []
        if names.isSuperset(of: ["process_open_fds", "process_max_fds"]) {
            alerts.append(
                Alert(
                    name: "FileDescriptorsRunOut",
                    expression: "\(selector("process_open_fds")) / \(selector("process_max_fds")) > 0.8",
                    pending: "10m",
                    severity: "ticket", summary: "{{ $labels.instance }} runs out of file descriptors",
                    description: "{{ $value | humanizePercentage }} are in use; without one it takes no connection.",
                    runbook: "Look for connections that are never closed; raise the limit to gain time."))
        }
        if names.contains("node_filesystem_avail_bytes") {
            let free = selector("node_filesystem_avail_bytes", "fstype!~\"tmpfs|ramfs|squashfs\"")
            alerts.append(
                Alert(
                    name: "DiskFillsUp", expression: "predict_linear(\(free)[6h], 24 * 3600) < 0", pending: "1h",
                    severity: "ticket", summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} fills up",
                    description: "At the rate of the last six hours it is full within a day.",
                    runbook: "Find what grows, and remove it or make room."))
        }
        let expiries = families.filter { family in
            family.type == .gauge && RuleFileReader.isName(family.name, colons: false) && family.name.contains("cert")
                && ["_timestamp_seconds", "_expiry", "_not_after"].contains(where: family.name.hasSuffix)
        }
        if let expiry = expiries.first {
            alerts.append(
                Alert(
                    name: "CertificateExpires", expression: "\(selector(expiry.name)) - time() < 14 * 86400",
                    pending: "1h",
                    severity: "ticket", summary: "A certificate of {{ $labels.instance }} expires soon",
                    description: "{{ $value | humanizeDuration }} are left.", runbook: "Renew the certificate."))
        }
        return alerts
    }
}

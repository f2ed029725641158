import AgentRuntime
import AnalysisKit
import JSON

/// Which routes of a service are slow, fail, or have become slower, by its access logs.
struct RequestLogTool: RecordingTool {
    let name: ToolName = "request_log"
    let summary = "Reads access logs and JSON logs: quantiles and errors of each route, and how they change over time."

    /// Fewer requests say little about a route.
    private static let enough = 20
    private static let parts = 12
    /// Of a part of the time that a log covers, in seconds. People think in whole minutes and hours.
    private static let widths: [Double] = [1, 5, 15, 60, 300, 900, 3_600, 10_800, 21_600, 43_200, 86_400]

    private static let slow = Rule(
        id: "latency.slow-route", severity: .medium, certainty: .measured, title: "A slow route",
        description: "At least one request in twenty is slow enough for users to notice.",
        remediation:
            "Trace a slow request of this route: queries, calls to other services and waiting for locks come first.")
    private static let errors = Rule(
        id: "latency.failing-route", severity: .medium, certainty: .measured, title: "A route that fails",
        description: "Some requests to this route fail with a server error.",
        remediation: "Look up the errors of this route in the application's log at the times of the failures.")
    private static let shift = Rule(
        id: "latency.slower-since", severity: .high, certainty: .likely, title: "A route has become slower",
        description: "Nearly every request takes longer than before, which load alone seldom does.",
        remediation:
            "Compare what changed at that time: a release, a configuration, a plan of the database, a neighbour.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let log = try RequestLog(sources)
        var evidence = evidence(about: log.files, of: sources)
        guard let all = LatencyQuantiles(log.entries.map(\.milliseconds)) else { return evidence }
        let slow = Double(sources.arguments["slow_ms"]?.integerValue ?? 1_000)
        var byRoute = [[Int]](repeating: [], count: log.routes.count)
        for (index, entry) in log.entries.enumerated() { byRoute[Int(entry.route)].append(index) }
        var findings: [Finding] = []
        var rows: [(p95: Double, cells: [String])] = []
        for (route, indices) in byRoute.enumerated() {
            try sources.interrupt.check()
            let entries = indices.map { log.entries[$0] }
            guard let latency = LatencyQuantiles(entries.map(\.milliseconds)) else { continue }
            // Without an address, a message stands for the route, and may hold anything.
            let name = SecretScanner.masked(log.routes[route])
            let errors = entries.filter(\.isError)
            if entries.count >= Self.enough {
                findings += self.findings(name, entries, latency, slow: slow, in: log, sources.limits)
            }
            let share = Grouped.tenths(100 * latency.sum / max(all.sum, .leastNonzeroMagnitude))
            rows.append(
                (
                    // A few requests must not stand before routes that are slow again and again.
                    entries.count >= Self.enough ? latency.p95 : -1 / latency.sum,
                    [name] + Self.cells(latency, errors: errors.count) + ["\(share) %"]
                ))
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        let errors = log.entries.count { $0.isError }
        let failed = 100 * Double(errors) / Double(all.count)
        evidence.headline =
            "\(Grouped.many(all.count, "request")) to \(Grouped.many(log.routes.count, "route")): median "
            + "\(LatencyQuantiles.text(all.median)) ms, p95 \(LatencyQuantiles.text(all.p95)) ms, "
            + "p99 \(LatencyQuantiles.text(all.p99)) ms, \(Grouped.tenths(failed)) % errors"
        evidence.metrics = [
            Metric("logged_requests", "requests in the log", Double(all.count)),
            Metric("logged_median_ms", "median in milliseconds", all.median),
            Metric("logged_p95_ms", "95th percentile in milliseconds", all.p95),
            Metric("logged_p99_ms", "99th percentile in milliseconds", all.p99),
            Metric("logged_errors", "errors", failed, unit: .percent),
        ]
        let slowest = rows.sorted { ($0.p95, $1.cells[0]) > ($1.p95, $0.cells[0]) }.map(\.cells)
        evidence.tables = [
            EvidenceTable(
                title: "Slowest routes",
                columns: [.init("Route")] + Self.columns + [.init("Share of all time", isNumber: true)],
                rows: slowest, limit: sources.limits.tableRows)
        ]
        if log.hasMoments { evidence.tables += overTime(log) }
        evidence.notes += notes(log)
        return evidence
    }

    private func findings(
        _ route: String, _ entries: [RequestLog.Entry], _ latency: LatencyQuantiles, slow: Double, in log: RequestLog,
        _ limits: Limits
    ) -> [Finding] {
        func finding(_ rule: Rule, _ entry: RequestLog.Entry, _ evidence: String) -> Finding {
            var finding = log.files[Int(entry.file)].finding(rule, at: 0, limits: limits)
            finding.location.line = Int(entry.line)
            finding.evidence = "\(route): \(evidence)".shortened(toBytes: limits.evidenceTextBytes)
            return finding
        }
        var findings: [Finding] = []
        let count = Grouped.many(entries.count, "request")
        if latency.p95 >= slow, let slowest = entries.max(by: { $0.milliseconds < $1.milliseconds }) {
            var rule = Self.slow
            if latency.median >= slow { rule.severity = .high }
            findings.append(
                finding(
                    rule, slowest,
                    "median \(LatencyQuantiles.text(latency.median)) ms, p95 \(LatencyQuantiles.text(latency.p95)) ms of "
                        + "\(count), the slowest here"))
        }
        let errors = entries.filter(\.isError)
        let share = 100 * Double(errors.count) / Double(entries.count)
        if errors.count >= 3, share >= 1, let first = errors.first {
            var rule = Self.errors
            if share >= 10 { rule.severity = .high }
            findings.append(finding(rule, first, "\(Grouped.tenths(share)) % of \(count) failed, the first here"))
        }
        if let shift = LatencyShift(entries.map(\.milliseconds)) {
            let entry = entries[shift.position]
            let since = log.hasMoments ? " since \(LogMoment.text(entry.moment)) UTC" : " from here on"
            findings.append(
                finding(
                    Self.shift, entry,
                    "median \(LatencyQuantiles.text(shift.after)) ms\(since), \(LatencyQuantiles.text(shift.before)) ms before"
                ))
        }
        return findings
    }

    private static let columns: [EvidenceTable.Column] = [
        .init("Requests", isNumber: true), .init("Median ms", isNumber: true), .init("p95 ms", isNumber: true),
        .init("p99 ms", isNumber: true), .init("Max ms", isNumber: true), .init("Errors", isNumber: true),
    ]

    private static func cells(_ latency: LatencyQuantiles, errors: Int) -> [String] {
        [Grouped.count(latency.count)]
            + [latency.median, latency.p95, latency.p99, latency.greatest].map(LatencyQuantiles.text)
            + ["\(Grouped.tenths(100 * Double(errors) / Double(latency.count))) %"]
    }

    /// Equal parts of the time that the log covers.
    private func overTime(_ log: RequestLog) -> [EvidenceTable] {
        guard let first = log.entries.first?.moment, let last = log.entries.last?.moment, last > first else {
            return []
        }
        let days = ((last - first) / 86_400 / Double(Self.parts - 2)).rounded(.up)
        let width =
            Self.widths.first { (last / $0).rounded(.down) - (first / $0).rounded(.down) < Double(Self.parts) }
            ?? days * 86_400
        let start = (first / width).rounded(.down)
        var parts = [[RequestLog.Entry]](repeating: [], count: Self.parts)
        for entry in log.entries {
            parts[min(Self.parts - 1, Int((entry.moment / width).rounded(.down) - start))].append(entry)
        }
        let rows = parts.enumerated().compactMap { number, entries -> [String]? in
            guard let latency = LatencyQuantiles(entries.map(\.milliseconds)) else { return nil }
            return [LogMoment.text((start + Double(number)) * width)]
                + Self.cells(latency, errors: entries.count { $0.isError })
        }
        return [
            EvidenceTable(
                title: "Over time", columns: [.init("From (UTC)")] + Self.columns, rows: rows, limit: Self.parts)
        ]
    }

    private func notes(_ log: RequestLog) -> [String] {
        var notes = log.assumedUnits.sorted { $0.rawValue < $1.rawValue }.map {
            "Durations without a unit were read as \($0); if that is wrong, give parameters.duration_unit."
        }
        if log.omitted > 0 {
            notes.append("\(Grouped.many(log.omitted, "request")) beyond the limit were not counted.")
        }
        return notes
    }
}

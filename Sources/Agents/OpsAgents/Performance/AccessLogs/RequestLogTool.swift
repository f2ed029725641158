import AgentRuntime
import AnalysisKit
import JSON

/// Which routes of a service are slow, fail, or have become slower, by its access logs.
struct RequestLogTool: LogTool {
    let name: ToolName = "request_log"
    let summary = "Reads access logs and JSON logs: quantiles and errors of each route, and how they change over time."

    /// Fewer requests say little about a route.
    private static let enough = 20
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

    func examine(_ sources: LogSources) throws(AgentError) -> Evidence {
        let log = try RequestLog(sources)
        var evidence = Evidence(tool: name, headline: "", coverage: log.coverage)
        evidence.notes = log.notes
        evidence.uncheckedParts = log.uncheckedParts
        if let target = sources.arguments["target"]?.stringValue {
            evidence.input = ResultCoverage(
                filesRead: log.files.count, bytesRead: log.coverage.examined, skipped: log.skipped)
            let sizes = log.files.filter { 2 * $0.requests >= $0.lines }.map { ($0.path, $0.size) }
            sources.caches[accessLogsOf: target] = Dictionary(sizes, uniquingKeysWith: +)
        }
        guard log.total.requests > 0 else { return evidence }
        let slow = Double(sources.arguments["slow_ms"]?.integerValue ?? 1_000)
        var findings: [Finding] = []
        var rows: [(rank: Double, cells: [String])] = []
        let hasDurations = log.total.timed > 0
        for (route, indices) in zip(log.routes, log.timedEntriesByRoute()) {
            try sources.interrupt.check()
            let latency = LatencyQuantiles(indices.map { log.entries[Int($0)].milliseconds })
            let isCommon = route.counts.requests >= Self.enough
            if isCommon { findings += self.findings(route, indices, latency, slow: slow, in: log, sources.limits) }
            let share = "\(Grouped.tenths(100 * route.counts.sum / max(log.total.sum, .leastNonzeroMagnitude))) %"
            // A few requests must not stand before routes that are slow again and again.
            let rank = isCommon ? latency?.p95 ?? 0 : -1 / route.counts.sum
            rows.append(
                hasDurations
                    ? (rank, [route.name] + route.counts.cells(latency, hasDurations: true) + [share])
                    : (Double(route.counts.requests), [route.name] + route.counts.cells(nil, hasDurations: false)))
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        let columns = RequestCounts.columns(hasDurations: hasDurations)
        evidence.tables = [
            EvidenceTable(
                title: hasDurations ? "Slowest routes" : "Most requested routes",
                columns: [.init("Route")] + columns
                    + (hasDurations ? [.init("Share of all time", isNumber: true)] : []),
                rows: rows.sorted { ($0.rank, $1.cells[0]) > ($1.rank, $0.cells[0]) }.map(\.cells),
                limit: sources.limits.tableRows)
        ]
        if let timeline = RequestTimeline.table(of: log) { evidence.tables.append(timeline) }
        evidence.tables.append(
            EvidenceTable(
                title: "Logs", columns: [.init("File"), .init("Format"), .init("Requests", isNumber: true)],
                rows: log.files.map { [$0.path, $0.format, Grouped.count($0.requests)] }, limit: 10))
        summarise(log, &evidence)
        return evidence
    }

    private func summarise(_ log: RequestLog, _ evidence: inout Evidence) {
        let total = log.total
        let failed = 100 * Double(total.errors) / Double(total.requests)
        var latency = "no durations"
        evidence.metrics = [Metric("logged_requests", "requests in the log", Double(total.requests))]
        var durations: [Double] = []
        durations.reserveCapacity(min(total.timed, log.entries.count))
        for entry in log.entries where entry.isTimed { durations.append(entry.milliseconds) }
        if let all = LatencyQuantiles(consume durations) {
            latency =
                "median \(LatencyQuantiles.text(all.median)) ms, p95 \(LatencyQuantiles.text(all.p95)) ms, "
                + "p99 \(LatencyQuantiles.text(all.p99)) ms"
            evidence.metrics += [
                Metric("logged_median_ms", "median in milliseconds", all.median),
                Metric("logged_p95_ms", "95th percentile in milliseconds", all.p95),
                Metric("logged_p99_ms", "99th percentile in milliseconds", all.p99),
            ]
        }
        evidence.metrics.append(Metric("logged_errors", "errors", failed, unit: .percent))
        evidence.headline =
            "\(Grouped.many(total.requests, "request")) to \(Grouped.many(log.routes.count, "route")): \(latency), "
            + "\(Grouped.tenths(failed)) % errors"
    }

    /// - Parameter indices: of the route's entries that have a duration.
    private func findings(
        _ route: RequestLog.Route, _ indices: [UInt32], _ latency: LatencyQuantiles?, slow: Double, in log: RequestLog,
        _ limits: Limits
    ) -> [Finding] {
        guard !route.isMixed else { return [] }
        func finding(_ rule: Rule, _ position: UInt32, _ evidence: String) -> Finding {
            let (path, line) = log.location(of: position)
            return rule.finding(in: path, line: line, evidence: "\(route.name): \(evidence)", limits: limits)
        }
        var findings: [Finding] = []
        let counts = route.counts
        let share = 100 * Double(counts.errors) / Double(counts.requests)
        if counts.errors >= 3, share >= 1 {
            var rule = Self.errors
            if share >= 10 { rule.severity = .high }
            let count = Grouped.many(counts.requests, "request")
            findings.append(
                finding(rule, route.firstError, "\(Grouped.tenths(share)) % of \(count) failed, the first here"))
        }
        guard let latency, latency.count >= Self.enough else { return findings }
        if latency.p95 >= slow {
            var rule = Self.slow
            if latency.median >= slow { rule.severity = .high }
            findings.append(
                finding(
                    rule, route.slowest,
                    "median \(LatencyQuantiles.text(latency.median)) ms, p95 \(LatencyQuantiles.text(latency.p95)) ms of "
                        + "\(Grouped.many(counts.timed, "request")), the slowest here"))
        }
        // Failures have their own durations: an outage is not a change of speed.
        let step = (indices.count + LatencyShift.compared - 1) / LatencyShift.compared
        var series = stride(from: 0, to: indices.count, by: step).map { log.entries[Int(indices[$0])] }.filter {
            !$0.isError
        }
        if log.hasMoments { series.sort { $0.second < $1.second } }
        if let shift = LatencyShift(series.map(\.milliseconds)) {
            let entry = series[shift.position]
            let since = log.hasMoments ? " since \(LogMoment.text(Double(entry.second))) UTC" : " from here on"
            var rule = Self.shift
            // Users do not notice less.
            if shift.after - shift.before < 100 { rule.severity = .low }
            findings.append(
                finding(
                    rule, entry.position,
                    "median \(LatencyQuantiles.text(shift.after)) ms\(since), \(LatencyQuantiles.text(shift.before)) ms before"
                ))
        }
        return findings
    }
}

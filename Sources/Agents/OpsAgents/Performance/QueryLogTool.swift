import AgentRuntime
import AnalysisKit

/// Queries that a program sends one by one where one would do, and where a database spends its time.
struct QueryLogTool: LogTool {
    let name: ToolName = "query_log"
    let summary = "Reads the queries in logs: which take the most time, and which are repeated consecutively."

    /// Fewer in a row may be meant.
    private static let enough = 10
    /// Queries between two of the same row: a loop may send a few each time round.
    private static let apart = 4
    /// In seconds. A loop asks again at once; what comes later belongs to another request.
    private static let pause = 0.25

    private static let manyQueries = Rule(
        id: "queries.n-plus-one", severity: .medium, certainty: .likely, title: "N+1 queries",
        description:
            "After one query for a list, another is sent for each of its rows; round trips dominate the time.",
        remediation: "Fetch them at once: a JOIN, IN (…) with all keys, or the eager loading of the mapper in use.")
    private static let repeated = Rule(
        id: "queries.repeated", severity: .low, certainty: .likely, title: "The same query repeated",
        description: "The query was sent with the same values each time.",
        remediation: "Run the query once and cache the result for the request.")

    /// The same query several times in a row.
    private struct Row {
        var first: Int
        /// Where the last one stands among the queries of its session.
        var position: Int
        var count = 1
        var values: Set<UInt64> = []
        /// The query before the first one, which may have given the list.
        var list: Int32?
    }

    func examine(_ sources: LogSources) throws(AgentError) -> Evidence {
        var log = QueryLog()
        // The request log tool reports the files that cannot be opened.
        _ = try sources.forEachFile { file, _ throws(AgentError) in try log.read(file, limits: sources.limits) }
        var evidence = Evidence(tool: name, headline: "", coverage: log.coverage)
        guard !log.entries.isEmpty else { return evidence }
        let rows = try rows(in: log, sources.interrupt)
        // One loop in the code gives a sequence for every request; the longest stands for all in its file.
        var sequences: Int = 0
        var seen: Set<String> = []
        let findings: [Finding] = rows.sorted { ($1.count, $0.first) < ($0.count, $1.first) }.compactMap { row in
            guard let finding = finding(row, log, sources.limits) else { return nil }
            sequences += 1
            let entry: QueryLog.Entry = log.entries[row.first]
            return seen.insert("\(finding.rule) \(entry.file) \(entry.shape)").inserted ? finding : nil
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.metrics = [Metric("logged_queries", "queries in the log", Double(log.entries.count))]
        let shapes =
            "\(Grouped.many(log.entries.count, "query", "queries")) of \(Grouped.many(Set(log.entries.map(\.shape)).count, "shape"))"
        evidence.headline =
            findings.isEmpty
            ? "\(shapes), no redundant sequences" : "\(shapes), \(Grouped.many(sequences, "redundant sequence"))"
        evidence.tables = [table(log, sources.limits)]
        evidence.notes = log.notes
        return evidence
    }

    private func rows(in log: QueryLog, _ interrupt: Interrupt) throws(AgentError) -> [Row] {
        var finished: [Row] = []
        let sessions = Dictionary(grouping: log.entries.indices) { index in
            [UInt64(log.entries[index].file), log.entries[index].session]
        }
        for indices in sessions.values {
            try interrupt.check()
            var open: [Int32: Row] = [:]
            var before: Int32?
            for (position, index) in indices.enumerated() {
                let entry = log.entries[index]
                let hasPaused = position > 0 && isPause(log.entries[indices[position - 1]], entry)
                if hasPaused { before = nil }
                // Where the list itself is asked for again, not its rows repeat but whole requests.
                for (shape, row) in open
                where hasPaused || position - row.position > Self.apart
                    || row.list == entry.shape && shape != entry.shape
                {
                    finished.append(row)
                    open[shape] = nil
                }
                var row = open[entry.shape] ?? Row(first: index, position: position, count: 0, list: before)
                row.count += 1
                row.position = position
                if let values = entry.values { row.values.insert(values) }
                open[entry.shape] = row
                before = entry.shape
            }
            finished += open.values
        }
        return finished.filter { $0.count >= Self.enough }
    }

    private func isPause(_ before: QueryLog.Entry, _ now: QueryLog.Entry) -> Bool {
        if before.transaction != now.transaction { return true }
        guard let earlier = before.moment, let later = now.moment else { return false }
        return later - earlier > Self.pause
    }

    private func finding(_ row: Row, _ log: QueryLog, _ limits: Limits) -> Finding? {
        let entry = log.entries[row.first]
        let shape = log.shapes[Int(entry.shape)]
        guard shape.hasPrefix("select") else { return nil }
        var rule: Rule
        if row.values.count == 1 {
            rule = Self.repeated
        } else if row.list != nil, shape.contains(" where "), row.values.isEmpty || 2 * row.values.count >= row.count {
            rule = Self.manyQueries
            if row.count >= 100 { rule.severity = .high }
        } else {
            return nil
        }
        rule.title += " (\(Grouped.count(row.count)) times in a row)"
        return rule.finding(in: log.files[Int(entry.file)], line: Int(entry.line), evidence: shape, limits: limits)
    }

    /// By the time that all queries of a shape took; by their number where the log has no durations.
    private func table(_ log: QueryLog, _ limits: Limits) -> EvidenceTable {
        var totals = [(count: Int, milliseconds: Double)](repeating: (0, 0), count: log.shapes.count)
        for entry in log.entries {
            totals[Int(entry.shape)].count += 1
            totals[Int(entry.shape)].milliseconds += entry.milliseconds ?? 0
        }
        let order = totals.indices.filter { totals[$0].count > 0 }.sorted { left, right in
            (totals[left].milliseconds, totals[left].count, right) > (
                totals[right].milliseconds, totals[right].count, left
            )
        }
        let rows = order.map { shape -> [String] in
            let (count, milliseconds) = totals[shape]
            let isTimed = milliseconds > 0
            return [
                log.shapes[shape].shortened(toBytes: 120), Grouped.count(count),
                isTimed ? LatencyQuantiles.text(milliseconds) : "–",
                isTimed ? LatencyQuantiles.text(milliseconds / Double(count)) : "–",
            ]
        }
        return EvidenceTable(
            title: "Queries by the time they take",
            columns: [
                .init("Query"), .init("Times", isNumber: true), .init("Total ms", isNumber: true),
                .init("Mean ms", isNumber: true),
            ], rows: rows, limit: limits.tableRows)
    }
}

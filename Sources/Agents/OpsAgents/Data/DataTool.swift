import AgentRuntime
import AnalysisKit
import JSON

/// A tool over tables. They are profiled once per run, then examined one at a time on a tool thread.
protocol DataTool: Tool {
    /// Blocks; checks `interrupt` between columns.
    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence

    /// The headline for several tables, from their combined evidence.
    func headline(of evidence: Evidence, tables: Int) -> String
}

/// What a `DataTool` works on.
struct ExaminedData {
    let table: DataTable
    /// Data that this is compared with.
    let baseline: DataTable?
    /// Whether the target has no other table.
    let isOnlyTable: Bool
    let arguments: JSONValue
    let limits: Limits
    let interrupt: Interrupt

    /// Evidence about all these rows, still without findings.
    func evidence(_ tool: ToolName) -> Evidence {
        var evidence = Evidence(
            tool: tool, headline: "", coverage: Coverage(examined: table.rows, seen: table.rows + table.unread.count))
        if let first = table.unread.items.first {
            evidence.uncheckedParts = ["\(Grouped.many(table.unread.count, "row")) without a JSON object, from line \(first.line)"]
        }
        return evidence
    }
}

extension DataTool {
    var inputSchema: JSONValue {
        [
            "type": "object",
            "properties": [
                "target": ["type": "string", "description": "a data file, or a directory or archive of data files"],
                "data": ["type": "string", "description": "the data itself, instead of a target"],
                "format": ["type": "string", "enum": .array(DataFormat.allCases.map { .string($0.rawValue) })],
                "baseline": ["type": "string", "description": "data in the workspace to compare with"],
            ],
            "oneOf": [["required": ["target"]], ["required": ["data"]]],
        ]
    }

    func headline(of evidence: Evidence, tables: Int) -> String {
        "\(Grouped.many(evidence.findings.count + evidence.omitted.values.reduce(0, +), "finding")) in \(tables) tables"
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        var request = try DataRequest(arguments)
        let data = try await context.dataSet(for: request)
        var baselines: [DataTable] = []
        if let path = arguments["baseline"]?.stringValue {
            (request.origin, request.format) = (.path(path), nil)
            baselines = try await context.dataSet(for: request).tables
        }
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { [baselines] interrupt throws(AgentError) in
            let isOnlyTable = data.tables.count == 1
            var parts: [Evidence] = []
            for table in data.tables {
                let fileName = table.name.split(separator: "/").last
                let baseline =
                    isOnlyTable && baselines.count == 1
                    ? baselines[0] : baselines.first { $0.name.split(separator: "/").last == fileName }
                parts.append(
                    try examine(
                        ExaminedData(
                            table: table, baseline: baseline, isOnlyTable: isOnlyTable, arguments: arguments,
                            limits: limits, interrupt: interrupt)))
            }
            var evidence = isOnlyTable ? parts[0] : combine(parts, of: data.tables, limits)
            evidence.input = data.input
            evidence.notes = data.failures + evidence.notes
            evidence.uncheckedParts += data.failures
            // The rows of an unread file are unknown, so it counts like an average table.
            evidence.coverage.seen += data.unreadFiles * evidence.coverage.seen / data.tables.count
            return evidence
        }
    }

    private func combine(_ parts: [Evidence], of tables: [DataTable], _ limits: Limits) -> Evidence {
        var all = Evidence.nothingToDo(name)
        all.setFindings(parts.flatMap(\.findings), limit: limits.findingsPerTool)
        for (part, table) in zip(parts, tables) {
            all.coverage.examined += part.coverage.examined
            all.coverage.seen += part.coverage.seen
            all.omitted.merge(part.omitted, uniquingKeysWith: +)
            all.notes += part.notes.map { "\(table.name): \($0)" }
            all.uncheckedParts += part.uncheckedParts.map { "\($0) of \(table.name)" }
            all.artifacts += part.artifacts
            for var shown in part.tables {
                shown.title += " of \(table.name)"
                all.tables.append(shown)
            }
            for metric in part.metrics where metric.unit == .count {
                if let index = all.metrics.firstIndex(where: { $0.name == metric.name }) {
                    all.metrics[index].value += metric.value
                } else {
                    all.metrics.append(metric)
                }
            }
        }
        if parts.contains(where: { !$0.headline.isEmpty }) { all.headline = headline(of: all, tables: tables.count) }
        return all
    }
}

extension Evidence {
    /// Counts the findings that have no example.
    mutating func omit(_ count: Int, _ severity: Severity) {
        if count > 0 { omitted[severity, default: 0] += count }
    }
}

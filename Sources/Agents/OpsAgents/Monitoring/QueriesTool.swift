import AgentRuntime
import AnalysisKit
import JSON
import TextEncoding

/// Asks a Prometheus what the task wants to know.
struct QueriesTool: Tool {
    let name: ToolName = "queries"
    let summary = "Runs the PromQL expressions of parameters.queries and reads their results."
    let inputSchema = MonitoringAgent.inputSchema

    private static let refused = Rule(
        id: "promql.refused", severity: .medium, certainty: .measured, title: "A query that Prometheus refuses",
        description: "The error message is the server's.", remediation: "Correct the queries that Prometheus refuses.")

    private struct Series {
        var name: String
        var value: String
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let queries = (arguments["queries"]?.stringValue ?? "").split(whereSeparator: \.isNewline)
            .map(\.trimmed).filter { !$0.isEmpty }
        guard !queries.isEmpty else { return .nothingToDo(name) }
        func refused(_ message: String) -> AgentError {
            .invalidInput([FieldError(field: "parameters.queries", message: message)])
        }
        guard queries.count <= context.limits.ops.promQLQueries else {
            throw refused("has more than \(context.limits.ops.promQLQueries) lines")
        }
        let target = try await context.monitoredIfReachable(arguments)
        guard case .prometheus(let server) = target else {
            // Out of reach is no mistake of the task, and told already.
            if case .missing = target, arguments["target"] != nil { return .nothingToDo(name) }
            throw refused("requires the URL of a Prometheus server as target")
        }
        let text = MonitoredText(path: server.address, limits: context.limits)
        var findings: [Finding] = []
        var rows: [[String]] = []
        for query in queries {
            switch try await context.ask(server, "query", [("query", query)]) {
            case .refused(let reason): findings.append(text.finding(Self.refused, evidence: "\(query): \(reason)"))
            case .data(let data):
                let series = Self.series(data)
                rows += series.prefix(context.limits.tableRows).map { [query, $0.name, $0.value] }
                let more = series.count - context.limits.tableRows
                if more > 0 { rows.append([query, "and \(Grouped.count(more)) more", ""]) }
                if series.isEmpty { rows.append([query, "no series", ""]) }
            }
        }
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: queries.count - findings.count, seen: queries.count))
        evidence.uncheckedParts = findings.map { "a query that failed (\($0.evidence))" }
        evidence.setFindings(findings, limit: context.limits.findingsPerTool)
        evidence.headline =
            "\(Grouped.count(queries.count - findings.count)) of "
            + "\(Grouped.many(queries.count, "query", "queries")) answered"
        evidence.tables = [
            EvidenceTable(
                title: "Query results", columns: [.init("Query"), .init("Series"), .init("Value", isNumber: true)],
                rows: rows,
                limit: context.limits.tableRows * queries.count)
        ]
        return evidence
    }

    /// A result is a vector, a matrix (of which the last values are shown), a scalar or a text.
    private static func series(_ data: JSONValue) -> [Series] {
        guard let result = data["result"]?.arrayValue else { return [] }
        func value(_ point: JSONValue?) -> String {
            let text = point?.arrayValue?.last?.stringValue ?? ""
            return Double(text).map { $0.isFinite ? Significant.text($0) : text } ?? text
        }
        switch data["resultType"]?.stringValue {
        case "scalar", "string": return [Series(name: "", value: value(.array(result)))]
        case "matrix":
            return result.map { series in
                let points = series["values"]?.arrayValue ?? []
                return Series(
                    name: ServerTool.series(series["metric"]),
                    value: "\(value(points.last)), the last of \(Grouped.count(points.count))")
            }
        default: return result.map { Series(name: ServerTool.series($0["metric"]), value: value($0["value"])) }
        }
    }
}

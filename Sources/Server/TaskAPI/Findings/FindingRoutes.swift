package import APICore
package import APISupport
import Access
import AnalysisKit
import ClusterState
import HTTPTypes
import JSON
import Orchestration
package import Storage

/// A task's findings, as a list and as SARIF.
package struct FindingRoutes: RouteGroup, RequestHandler {
    private static let resultLimits = 1...10_000_000
    private static let maxResults = QueryParameter(
        "max_results", "Keep this many results, the most severe ones. The default is GitHub's limit.",
        [
            "type": "integer", "minimum": 1, "maximum": .integer(Int64(resultLimits.upperBound)),
            "default": .integer(Int64(SARIFSelection.defaultLimit)),
        ])

    package let context: APIContext
    let tasks: TaskReader
    let files: FileStore?

    package init(_ context: APIContext, tasks: TaskReader, files: FileStore?) {
        self.context = context
        self.tasks = tasks
        self.files = files
    }

    package var schemas: [NamedSchema] { Schemas.findings }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/findings", access: .needs(.readTasks),
                operation: "list_findings", summary: "List all findings of a task, by step and rank.",
                query: PageRequest.parameters + FindingFilter.parameters,
                responses: [.init(200, "A page of findings.", schema: "FindingList")], handler: listFindings),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/sarif", access: .needs(.readTasks),
                operation: "export_findings", summary: "Get a task's findings as SARIF 2.1.0.",
                query: FindingFilter.parameters + [Self.maxResults],
                responses: [.init(200, "A SARIF log (application/sarif+json).")],
                handler: exportFindings),
        ]
    }

    private func listFindings(_ call: Call) async throws(Problem) -> Answer {
        let (filter, places) = (try FindingFilter(call), try PageRequest(call, limits).places)
        let findings = try await findings(call).findings
        return try await Problem.offLoop {
            var (page, total) = ([[UInt8]](), 0)
            try await findings.read { entry in
                guard filter.matches(entry) else { return }
                if places.contains(total) {
                    let step = JSONWriter.document { json in json.object { $0.field("step", entry.step) } }
                    page.append(entry.text.dropLast() + [UInt8(ascii: ",")] + step.dropFirst())
                }
                total += 1
            }
            let next = places.upperBound < total ? "\(places.upperBound)." : nil
            var answer = Answer.json { json in
                json.name("findings")
                json.array(of: page) { $0.raw($1) }
                json.field("complete", findings.isComplete)
                Page(elements: page[...], total: total, next: next).writeEnd(to: &json)
            }
            answer.link(next: next, of: call)
            return answer
        }
    }

    private func exportFindings(_ call: Call) async throws(Problem) -> Answer {
        let filter = try FindingFilter(call)
        guard let limit = Int(call.query["max_results"] ?? "\(SARIFSelection.defaultLimit)"),
            Self.resultLimits.contains(limit)
        else { throw .badRequest("max_results", "must be a whole number from 1 to \(Self.resultLimits.upperBound)") }
        let (task, findings) = try await findings(call)
        let counts = try await Problem.offLoop {
            var counts: [String: Int] = [:]
            try await findings.read { entry in
                if filter.matches(entry) { counts[entry.severity, default: 0] += 1 }
            }
            return counts
        }
        return .stream(type: "application/sarif+json") { [version] write in
            var log = SARIFLog()
            var selection = SARIFSelection(counts: counts, limit: limit)
            try await findings.read { entry in
                if filter.matches(entry), selection.admit(severity: entry.severity) { log.add(entry.finding) }
                if let piece = log.takePiece() { try await write(piece) }
            }
            try await write(log.finish(task, findings, omitted: selection.omitted, version: version))
        }
    }

    private func findings(_ call: Call) async throws(Problem) -> (task: StoredTask, findings: TaskFindings) {
        let task = try await tasks.document(try key(call), try await newest(), isStrong: true)
        return (task, try await Problem.offLoop { [files] in try await TaskFindings(of: task, in: files) })
    }
}

extension TaskFindings.Entry {
    fileprivate var severity: String { finding["severity"]?.stringValue ?? "" }
}

private struct FindingFilter: Sendable {
    private static let severities: [String] = Severity.allCases.map(\.rawValue)
    private static let roles: [String] = FileRole.allCases.map(\.rawValue)

    static let parameters: [QueryParameter] = [
        .init("severity", "One or more severities, separated by commas.", listSchema(severities)),
        .init("role", "One or more file roles, separated by commas.", listSchema(roles)),
        .init("rule", "The start of the rule ID.", Schemas.string),
        .init("path", "The start of the path.", Schemas.string),
        .init("step", "The ID of a step.", Schemas.string),
    ]

    private let severity: [String]
    private let role: [String]
    private let rule: String
    private let path: String
    private let step: String

    init(_ call: Call) throws(Problem) {
        func words(_ name: String, _ known: [String]) throws(Problem) -> [String] {
            let given =
                call.query[name]?.split(separator: ",", omittingEmptySubsequences: false).map(String.init) ?? known
            guard given.allSatisfy(known.contains) else {
                throw .badRequest(name, "must be one or more of \(known.joined(separator: ", "))")
            }
            return given
        }
        (severity, role) = (try words("severity", Self.severities), try words("role", Self.roles))
        (rule, path, step) = (call.query["rule"] ?? "", call.query["path"] ?? "", call.query["step"] ?? "")
    }

    func matches(_ entry: TaskFindings.Entry) -> Bool {
        let finding = entry.finding
        return severity.contains(entry.severity)
            && role.contains(finding["role"]?.stringValue ?? FileRole.product.rawValue)
            && (finding["rule"]?.stringValue ?? "").hasPrefix(rule)
            && (finding["location"]?["path"]?.stringValue ?? "").hasPrefix(path) && (step.isEmpty || step == entry.step)
    }

    private static func listSchema(_ words: [String]) -> JSONValue {
        let one = "(\(words.joined(separator: "|")))"
        return Schemas.text(matching: "^\(one)(,\(one))*$", example: words[0])
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Asks a running server for what its document describes.
///
/// Sends nothing but GET and HEAD unless the task names other methods, one request after the other, without
/// credentials.
struct ProbeTool: Tool {
    let name: ToolName = "probe"
    let summary =
        "Calls the operations of a running server and checks status, media type and body against the document."

    var inputSchema: JSONValue {
        APIDocumentOrigin.schema(and: [
            "server": ["type": "string", "description": "the base URL of the API"],
            "methods": ["type": "string", "description": "such as 'GET, POST'; default: GET and HEAD"],
        ])
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let methods = try Self.methods(arguments)
        guard let origin = try APIDocumentOrigin(arguments, limits: context.limits) else { return .nothing(name) }
        let document = try await context.apiDocument(origin)
        guard let server = try Self.server(arguments, of: document, at: origin) else { return .nothing(name) }
        // Lists come before what lies below them, so that their elements can be asked for.
        let operations = document.operations.filter { methods.contains($0.method) }
            .enumerated().sorted { ($0.element.pathNames.count, $0.offset) < ($1.element.pathNames.count, $1.offset) }
            .map(\.element)
        var probe = Probe(requests: ProbeRequests(document: document, server: server))
        try await probe.run(operations, in: context)
        return evidence(probe, of: operations.count, server: server, limits: context.limits)
    }

    /// - Throws: `invalidInput`.
    private static func methods(_ arguments: JSONValue) throws(AgentError) -> Set<String> {
        guard let text = arguments["methods"]?.stringValue else { return ["GET", "HEAD"] }
        let methods = text.uppercased().split { $0 == "," || $0 == " " }.map(String.init)
        guard !methods.isEmpty, methods.allSatisfy({ HTTPMethod(rawValue: $0) != nil }) else {
            let known = HTTPMethod.allCases.map(\.rawValue).joined(separator: ", ")
            throw .invalidInput([FieldError(field: "parameters.methods", message: "must be one or more of \(known)")])
        }
        return Set(methods)
    }

    /// What the task names; else the first server of the document, where that is the one which gave the document.
    private static func server(
        _ arguments: JSONValue, of document: APIDocument, at origin: APIDocumentOrigin
    ) throws(AgentError) -> EgressURL? {
        if let text = arguments["server"]?.stringValue {
            do {
                return try EgressURL(text)
            } catch {
                throw .invalidInput([
                    FieldError(field: "parameters.server", message: "is not a valid URL: \(error)")
                ])
            }
        }
        guard case .address(let url) = origin else { return nil }
        let first = document.root["servers"]?.elements.first
        var text = first?["url"]?.text ?? "/"
        for variable in first?["variables"]?.members ?? [] {
            text = text.replacing("{\(variable.name)}", with: variable.value["default"]?.text ?? "")
        }
        guard let server = try? url.resolving(text), server.endpoint == url.endpoint else { return nil }
        return server
    }

    private func evidence(_ probe: Probe, of count: Int, server: EgressURL, limits: Limits) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: probe.rows.count, seen: count))
        evidence.setFindings(probe.findings, limit: limits.findingsPerTool)
        evidence.notes = probe.notes
        evidence.metrics = [
            Metric("probed_operations", "operations called", Double(probe.rows.count)),
            Metric("fitting_answers", "responses as described", Double(probe.fitting)),
        ]
        evidence.headline =
            probe.rows.isEmpty
            ? "no operation of \(server) could be called"
            : "\(Grouped.count(probe.fitting)) of \(Grouped.many(probe.rows.count, "answer")) of \(server) "
                + "\(probe.fitting == 1 ? "is" : "are") as described"
        evidence.tables = [
            EvidenceTable(
                title: "Responses of \(server)",
                columns: [
                    .init("Operation"), .init("Status", isNumber: true), .init("Milliseconds", isNumber: true),
                    .init("Answer"),
                ], rows: probe.rows, limit: limits.tableRows)
        ]
        return evidence
    }
}

/// One round of calls, and what came of it.
private struct Probe {
    var requests: ProbeRequests
    private(set) var findings: [Finding] = []
    private(set) var rows: [[String]] = []
    private(set) var notes: [String] = []
    private(set) var fitting = 0

    init(requests: ProbeRequests) { self.requests = requests }

    mutating func run(_ operations: [APIOperation], in context: ToolContext) async throws(AgentError) {
        let (document, limits) = (requests.document, context.limits)
        let end = ContinuousClock.now + limits.web.probeTime
        var untold: [String] = []
        for (place, operation) in operations.enumerated() {
            guard place < limits.web.probedOperations, ContinuousClock.now < end else {
                notes.append(
                    "\(Grouped.many(operations.count - place, "operation")) beyond the limits were not called.")
                break
            }
            guard let request = requests.request(for: operation) else {
                untold.append(operation.name)
                continue
            }
            let page: WebPage
            do throws(AgentError) {
                page = try await context.fetch(request)
            } catch {
                // Where nothing at all answers, the reason is the whole result.
                guard case .unreachable(_, let reason, _) = error, !rows.isEmpty else { throw error }
                rows.append([operation.name, "–", "–", "no answer: \(reason)"])
                continue
            }
            if page.status == 429 {
                notes.append("The server rate limited the requests, so the calls stopped at \(operation.name).")
                break
            }
            let judgement = try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                ProbeJudgement(of: page, for: operation, in: document, limits: limits)
            }
            findings += judgement.findings
            if judgement.findings.isEmpty { fitting += 1 }
            if operation.method == "GET", page.status == 200, let body = judgement.body {
                requests.learn(from: body, of: operation)
            }
            let milliseconds = "\(Int((page.elapsed.seconds * 1_000).rounded()))"
            rows.append([operation.name, "\(page.status)", milliseconds, judgement.verdict])
        }
        if !untold.isEmpty {
            let names = untold.prefix(5).joined(separator: ", ")
            notes.append(
                "Not called, because a required value has no example: \(names)\(untold.count > 5 ? ", …" : "").")
        }
    }
}

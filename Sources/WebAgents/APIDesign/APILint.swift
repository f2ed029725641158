import AgentRuntime
import AnalysisKit
import JSON

/// Finds what is wrong with an OpenAPI document. Each extension looks at one subject and holds the rules for it.
struct APILint {
    let document: APIDocument
    let limits: Limits
    let interrupt: Interrupt
    private(set) var findings: [Finding] = []
    /// What was reported, so that a component that many operations use is a finding once.
    private var reported: Set<String> = []

    private init(_ document: APIDocument, limits: Limits, interrupt: Interrupt) {
        self.document = document
        self.limits = limits
        self.interrupt = interrupt
    }

    /// Blocks for as long as the document is large.
    static func findings(
        in document: APIDocument, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> [Finding] {
        var lint = APILint(document, limits: limits, interrupt: interrupt)
        lint.checkStructure()
        try lint.checkReferences()
        try lint.checkPaths()
        try lint.checkOperations()
        try lint.checkSecurity()
        try lint.checkSchemas()
        try lint.checkExamples()
        try lint.checkBodies()
        try lint.checkPages()
        try lint.checkNames()
        return lint.findings
    }

    mutating func report(_ rule: Rule, line: Int, _ evidence: String) {
        guard reported.insert("\(rule.id) \(line) \(evidence)").inserted else { return }
        findings.append(document.finding(rule, line: line, evidence: evidence, limits: limits))
    }
}

/// What is wrong with the document as it stands.
struct APILintTool: APIDocumentTool {
    let name: ToolName = "lint"
    let summary =
        "Finds errors in an OpenAPI document: in references, paths, responses, security, limits, examples, names."

    func examine(_ document: APIDocument, limits: Limits, interrupt: Interrupt) throws(AgentError) -> Evidence {
        var evidence = document.evidence(name)
        let findings = try APILint.findings(in: document, limits: limits, interrupt: interrupt)
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.notes = document.notes
        evidence.uncheckedParts = document.uncheckedParts
        evidence.metrics = [
            Metric("operations", "operations", Double(document.operations.count)),
            Metric("schemas", "named schemas", Double(document.components("schemas").count)),
        ]
        evidence.headline =
            "\(Grouped.many(document.operations.count, "operation")) and "
            + "\(Grouped.many(document.components("schemas").count, "named schema")) of OpenAPI \(document.version)"
        return evidence
    }
}

/// A tool over one OpenAPI document.
protocol APIDocumentTool: Tool {
    /// Blocks; asks `interrupt` between operations.
    func examine(_ document: APIDocument, limits: Limits, interrupt: Interrupt) throws(AgentError) -> Evidence
}

extension APIDocumentTool {
    var inputSchema: JSONValue { APIDocumentOrigin.schema() }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let origin = try APIDocumentOrigin(arguments, limits: context.limits) else { return .nothing(name) }
        let document = try await context.apiDocument(origin)
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(document, limits: limits, interrupt: interrupt)
        }
    }
}

extension APIDocumentOrigin {
    /// Of the arguments of a tool that takes a document.
    static func schema(and others: [String: JSONValue] = [:]) -> JSONValue {
        let own: [String: JSONValue] = [
            "target": ["type": "string", "description": "an OpenAPI document, its directory, or its URL"],
            "document": ["type": "string", "description": "the document itself, instead of a target"],
        ]
        return [
            "type": "object", "properties": JSONValue(members: own.merging(others) { $1 }),
            "oneOf": [["required": ["target"]], ["required": ["document"]]],
        ]
    }
}

extension APIDocument {
    /// Evidence about the whole document, still without findings.
    func evidence(_ tool: ToolName) -> Evidence {
        let count = max(1, operations.count)
        var evidence = Evidence(tool: tool, headline: "", coverage: Coverage(examined: count, seen: count))
        evidence.input = ResultCoverage(filesRead: files.count, bytesRead: files.reduce(0) { $0 + $1.bytes })
        return evidence
    }
}

extension Evidence {
    /// Of a tool that was asked nothing: it does not count as something that was not looked at.
    static func nothing(_ tool: ToolName) -> Evidence {
        Evidence(tool: tool, headline: "", coverage: Coverage(examined: 0, seen: 0))
    }
}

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
    /// How often the document follows each optional practice.
    private(set) var practices: [(name: String, followed: Int, all: Int)] = []
    /// The places of the rules that give one finding for the whole document.
    private(set) var groups: [(rule: Rule, cause: String, places: [Place])] = []

    typealias Place = (name: String, line: Int)

    /// Blocks for as long as the document is large.
    init(_ document: APIDocument, limits: Limits, interrupt: Interrupt) throws(AgentError) {
        self.document = document
        self.limits = limits
        self.interrupt = interrupt
        checkStructure()
        try checkReferences()
        try checkPaths()
        try checkOperations()
        try checkSecurity()
        try checkSchemas()
        try checkExamples()
        try checkBodies()
        try checkPages()
        try checkNames()
        findings += groups.compactMap { document.finding($0.rule, at: $0.places, limits: limits) }
    }

    mutating func report(_ rule: Rule, line: Int, _ evidence: String) {
        guard reported.insert("\(rule.id) \(line) \(evidence)").inserted else { return }
        findings.append(document.finding(rule, line: line, evidence: evidence, limits: limits))
    }

    /// Adds a place to the one finding of this rule and cause. For faults that one decision corrects everywhere.
    mutating func group(_ rule: Rule, line: Int, _ name: String, cause: String = "") {
        guard reported.insert("\(rule.id) \(line) \(name)").inserted else { return }
        let single: Finding = document.finding(rule, line: line, evidence: name, limits: limits)
        if document.suppressions.suppresses(single) {
            findings.append(single)
        } else if let index = groups.firstIndex(where: { $0.rule.id == rule.id && $0.cause == cause }) {
            groups[index].places.append((name, line))
        } else {
            groups.append((rule, cause, [(name, line)]))
        }
    }

    /// Counts an optional practice. Returns whether the places that lack it are exceptions: a single one, or about one
    /// in ten. More are the author's choice.
    mutating func count(_ practice: String, followed: Int, lacking: Int) -> Bool {
        if followed + lacking > 0 { practices.append((practice, followed, followed + lacking)) }
        return lacking <= 1 + followed / 10
    }
}

/// What is wrong with the document as it stands.
struct APILintTool: APIDocumentTool {
    let name: ToolName = "lint"
    let summary =
        "Finds errors in an OpenAPI document: in references, paths, responses, security, limits, examples, names."

    func examine(_ document: APIDocument, limits: Limits, interrupt: Interrupt) throws(AgentError) -> Evidence {
        var evidence = document.evidence(name)
        let lint = try APILint(document, limits: limits, interrupt: interrupt)
        evidence.setFindings(lint.findings, limit: limits.findingsPerTool)
        if !lint.practices.isEmpty {
            evidence.tables.append(
                EvidenceTable(
                    title: "Optional practices",
                    columns: [.init("Practice"), .init("Followed", isNumber: true), .init("Of", isNumber: true)],
                    rows: lint.practices.map { [$0.name, Grouped.count($0.followed), Grouped.count($0.all)] },
                    limit: limits.tableRows))
        }
        evidence.tables += lint.groups.compactMap { document.table($0.rule, at: $0.places, limits: limits) }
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
    /// One finding for all places, located at the first; nil without places.
    func finding(_ rule: Rule, at places: [APILint.Place], limits: Limits) -> Finding? {
        guard let first = places.first else { return nil }
        // The evidence names only the first place, because the fingerprint depends on it.
        var folded: Finding = finding(rule, line: first.line, evidence: first.name, limits: limits)
        guard places.count > 1 else { return folded }
        let names: String = places.prefix(Self.namedPlaces).dropFirst().map(\.name).joined(separator: "; ")
        folded.title += " (and \(Grouped.count(places.count - 1)) more like it)"
        folded.description +=
            " Also at \(SecretScanner.masked(names).shortened(toBytes: limits.evidenceTextBytes))"
            + (places.count > Self.namedPlaces ? " and elsewhere." : ".")
        return folded
    }

    /// The places of such a finding; nil if its description names them all.
    func table(_ rule: Rule, at places: [APILint.Place], limits: Limits) -> EvidenceTable? {
        guard places.count > Self.namedPlaces else { return nil }
        return EvidenceTable(
            title: rule.title, columns: [.init("Place"), .init("Location")],
            rows: places.map { place in
                let name: String = SecretScanner.masked(place.name).shortened(toBytes: limits.evidenceTextBytes)
                return [name, "\(location(of: place.line))"]
            }, limit: limits.tableRows)
    }

    private static let namedPlaces: Int = 4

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

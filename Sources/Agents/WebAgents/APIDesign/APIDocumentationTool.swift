import AgentRuntime
import AnalysisKit
import TextEncoding

/// How much of an API is explained to the people who use it.
struct APIDocumentationTool: APIDocumentTool {
    let name: ToolName = "documentation"
    let summary = "Counts which operations, parameters, properties and responses of an OpenAPI document are documented."

    private static let silent = Rule(
        id: "api.documentation.operation", severity: .low, certainty: .measured,
        title: "An operation without a summary or description",
        description: "What it does must be guessed from its path.",
        remediation: "Give every operation a summary.")

    private struct Share {
        var kind: String
        var explained = 0
        var all = 0

        mutating func count(_ isExplained: Bool) {
            all += 1
            explained += isExplained ? 1 : 0
        }

        var percent: Double { all == 0 ? 100 : 100 * Double(explained) / Double(all) }
    }

    func examine(_ document: APIDocument, limits: Limits, interrupt: Interrupt) throws(AgentError) -> Evidence {
        var operations = Share(kind: "Operations with a summary or description")
        var parameters = Share(kind: "Parameters with a description")
        var properties = Share(kind: "Properties with a description")
        var examples = Share(kind: "JSON bodies with an example")
        var unexplained: [APILint.Place] = []
        var seen: Set<String> = []
        for operation in document.operations {
            try interrupt.check()
            let isExplained = Self.hasText(operation.node, "summary") || Self.hasText(operation.node, "description")
            operations.count(isExplained)
            if !isExplained { unexplained.append((operation.name, operation.line)) }
            for parameter in operation.parameters
            where seen.insert("\(parameter.node.line) \(parameter.name)").inserted {
                parameters.count(Self.hasText(parameter.node, "description"))
            }
            for body in [operation.requestBody].compactMap(\.self) + operation.responses.map(\.node) {
                for content in body["content"]?.members ?? [] where MediaType.isJSON(content.name) {
                    examples.count(Self.hasExample(content.value, in: document))
                }
            }
        }
        for schema in document.schemas {
            for property in schema.node["properties"]?.members ?? [] {
                // A reference is explained by what it leads to.
                let node = document.resolved(property.value) ?? property.value
                properties.count(Self.hasText(property.value, "description") || Self.hasText(node, "description"))
            }
        }
        var evidence = document.evidence(name)
        let finding: Finding? = document.finding(Self.silent, at: unexplained, limits: limits)
        evidence.setFindings(finding.map { [$0] } ?? [], limit: limits.findingsPerTool)
        let shares = [operations, parameters, properties, examples].filter { $0.all > 0 }
        let all = [operations, parameters, properties].reduce(into: Share(kind: "")) { sum, share in
            sum.all += share.all
            sum.explained += share.explained
        }
        evidence.metrics = [Metric("documented_percent", "of the API explained", all.percent, unit: .percent)]
        evidence.headline = "\(Grouped.tenths(all.percent)) % of operations, parameters and properties are explained"
        evidence.tables = [
            EvidenceTable(
                title: "Documentation",
                columns: [
                    .init("What"), .init("Explained", isNumber: true), .init("Of", isNumber: true),
                    .init("Share", isNumber: true),
                ],
                rows: shares.map {
                    [$0.kind, Grouped.count($0.explained), Grouped.count($0.all), "\(Grouped.tenths($0.percent)) %"]
                },
                limit: limits.tableRows)
        ]
        if let table = document.table(Self.silent, at: unexplained, limits: limits) { evidence.tables.append(table) }
        return evidence
    }

    private static func hasText(_ node: DocumentNode, _ name: String) -> Bool {
        !(node[name]?.text ?? "").trimmed.isEmpty
    }

    private static func hasExample(_ content: DocumentNode, in document: APIDocument) -> Bool {
        func has(_ node: DocumentNode) -> Bool { node["example"] != nil || node["examples"] != nil }
        guard let schema = content["schema"] else { return has(content) }
        return has(content) || has(schema) || (document.resolved(schema).map(has) ?? false)
    }
}

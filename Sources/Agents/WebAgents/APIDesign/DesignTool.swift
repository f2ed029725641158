import AgentRuntime
import AnalysisKit
import JSON

/// Writes an OpenAPI document for a list of resources.
struct DesignTool: Tool {
    let name: ToolName = "design"
    let summary = "Writes an OpenAPI 3.1 document for a list of resources with their fields, and checks it."

    private static let fileName = "openapi.yaml"

    var inputSchema: JSONValue {
        [
            "type": "object", "required": ["resources"],
            "properties": [
                "resources": [
                    "type": "string",
                    "description": "YAML or JSON: an object of resources, each an object of fields with their types",
                ],
                "title": ["type": "string", "description": "of the API"],
                "server": ["type": "string", "description": "the base URL of the API"],
            ],
        ]
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let text = arguments["resources"]?.stringValue else { return .nothing(name) }
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            let resources = try ResourceRequirement.read(text, limits: limits)
            let design = DesignedAPI(
                title: arguments["title"]?.stringValue ?? Self.title(resources),
                server: arguments["server"]?.stringValue ?? "https://api.example.com/v1", resources: resources)
            return try evidence(design, limits: limits, interrupt: interrupt)
        }
    }

    private static func title(_ resources: [ResourceRequirement]) -> String {
        let names = resources.map { $0.many.joined(separator: " ") }
        let last = names.last ?? ""
        return (names.count < 2 ? last : "\(names.dropLast().joined(separator: ", ")) and \(last)").capitalisedFirst
    }

    private func evidence(
        _ design: DesignedAPI, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> Evidence {
        guard let text = try? design.document.yaml() else {
            throw .invalidInput([FieldError(field: "parameters.resources", message: "cannot be written as YAML")])
        }
        let artifact = Artifact(Self.fileName, mediaType: "application/yaml", content: text)
        let size = (try? AgentJSON.encode(artifact).count) ?? .max
        guard size <= limits.artifactBytes else {
            let message =
                "would produce a document of \(Grouped.count(size)) bytes; the limit for a result is "
                + "\(Grouped.count(limits.artifactBytes)). Pass fewer resources at a time"
            throw .invalidInput([FieldError(field: "parameters.resources", message: message)])
        }
        // What is delivered is what the lint has read, not what was meant to be written.
        var assembly = APIDocumentAssembly(origin: .text(text, name: Self.fileName), limits: limits)
        try assembly.add(Array(text.utf8), as: "")
        let document = try assembly.document(interrupt)
        let findings = try APILint(document, limits: limits, interrupt: interrupt).findings
        var evidence = document.evidence(name)
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.artifacts = [artifact]
        evidence.headline =
            "\(Self.fileName) with \(Grouped.many(document.operations.count, "operation")) on "
            + "\(Grouped.many(design.resources.count, "resource"))"
        evidence.metrics = [Metric("operations", "operations", Double(document.operations.count))]
        evidence.tables = [
            EvidenceTable(
                title: "Operations", columns: [.init("Operation"), .init("Id"), .init("What it does")],
                rows: document.operations.map {
                    [$0.name, $0.node["operationId"]?.text ?? "", $0.node["summary"]?.text ?? ""]
                },
                limit: limits.tableRows)
        ]
        return evidence
    }
}

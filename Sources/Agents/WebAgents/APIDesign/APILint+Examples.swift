import AnalysisKit
import JSON

// Examples and defaults, held against their schemas.
extension APILint {
    private static let example = Rule(
        id: "api.example.unfit", severity: .medium, certainty: .measured,
        title: "An example that does not fit its schema",
        description: "People copy examples, and mock servers return them: one of the two is wrong.",
        remediation: "Correct the example or the schema.")
    private static let preset = Rule(
        id: "api.default.unfit", severity: .medium, certainty: .measured,
        title: "A default that does not fit its schema",
        description: "A client that omits the value gets one that the API itself rejects.",
        remediation: "Correct the default or the schema.")

    mutating func checkExamples() throws(AgentError) {
        var checker = SchemaChecker(document, limits: limits)
        for schema in document.schemas {
            try interrupt.check()
            let node = schema.node
            if node["$ref"] != nil, document.dialect == .openAPI30 { continue }
            // `default: null` says that there is no default.
            if let value = node["default"], value.asJSON != .null {
                check(value, Self.preset, schema.label, against: node, &checker)
            }
            for value in [node["example"]].compactMap(\.self) + (node["examples"]?.elements ?? []) {
                check(value, Self.example, schema.label, against: node, &checker)
            }
        }
        for carrier in document.carriers {
            try interrupt.check()
            let node = carrier.node
            // An example of XML or of a form is text, whatever its schema describes.
            guard carrier.mediaType.map(MediaType.isJSON) ?? true, let schema = node["schema"] else { continue }
            if let value = node["example"] { check(value, Self.example, carrier.label, against: schema, &checker) }
            for example in node["examples"]?.members ?? [] {
                guard let value = document.resolved(example.value)?["value"] else { continue }
                check(value, Self.example, "\(carrier.label) \(example.name)", against: schema, &checker)
            }
        }
    }

    private mutating func check(
        _ value: DocumentNode, _ rule: Rule, _ label: String, against schema: DocumentNode,
        _ checker: inout SchemaChecker
    ) {
        // Bundlers replace such a reference by the example.
        guard value["$ref"] == nil else { return }
        // Authors write `oneOf` for `anyOf`, and a discriminator may decide: the example itself is right.
        let problems = checker.problems(of: value.asJSON, against: schema)
        guard let problem = problems.first(where: { !$0.isOverlap }) else { return }
        let shown = value.text.map { " '\($0.shortened(toBytes: 60))'" } ?? ""
        report(rule, line: value.line, "\(label)\(shown): \(problem)")
    }
}

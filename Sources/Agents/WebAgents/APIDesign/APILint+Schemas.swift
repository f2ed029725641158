import AnalysisKit
import JSON

// Schemas that do not say what their author means.
extension APILint {
    private static let type = Rule(
        id: "api.schema.type", severity: .high, certainty: .measured, title: "A type that does not exist",
        description: "Tools refuse it or take any value.",
        remediation: "Use string, number, integer, boolean, array, object or null; what is finer goes into 'format'.")
    private static let dialect = Rule(
        id: "api.schema.dialect", severity: .medium, certainty: .measured,
        title: "A rule of another version of OpenAPI",
        description: "In the version that the document names it has no effect, or is an error.",
        remediation: "Write schemas as the document's version has them, or change that version.")
    private static let required = Rule(
        id: "api.schema.required-unknown", severity: .medium, certainty: .likely,
        title: "A required property that is not described",
        description: "The name is probably misspelt: then no value fits, or the wrong one is optional.",
        remediation: "Bring 'required' and 'properties' together.")
    private static let values = Rule(
        id: "api.schema.enum", severity: .medium, certainty: .measured, title: "A listed value that can never occur",
        description: "The value is listed twice, or the schema's type excludes it.",
        remediation: "Correct the list; in YAML, values such as no, 1.0 or 08 need quotes to be text.")
    private static let items = Rule(
        id: "api.schema.items", severity: .medium, certainty: .measured, title: "An array without an item schema",
        description: "The document's version demands 'items' for every array.",
        remediation: "Describe the elements of every array.")
    private static let pattern = Rule(
        id: "api.schema.pattern", severity: .medium, certainty: .likely,
        title: "A pattern that is no regular expression",
        description: "Tools fail on it or check nothing.",
        remediation: "Write patterns as ECMAScript has them.")

    private static let types: Set<String> = ["string", "number", "integer", "boolean", "array", "object", "null"]
    /// Known to JSON Schema, not to version 3.0.
    private static let later = [
        "const", "$defs", "prefixItems", "if", "patternProperties", "propertyNames", "contains",
    ]

    mutating func checkSchemas() throws(AgentError) {
        // The properties that other schemas add to a schema through `allOf`, by its line.
        var extensions: [Int: Set<String>] = [:]
        for schema in document.schemas {
            let parts: [DocumentNode] = schema.node["allOf"]?.elements ?? []
            let names: [String] = (parts + [schema.node]).flatMap { $0["properties"]?.members ?? [] }.map(\.name)
            for parent in parts.compactMap({ $0["$ref"] == nil ? nil : document.target(of: $0) }) {
                extensions[parent.line, default: []].formUnion(names)
            }
        }
        for schema in document.schemas {
            try interrupt.check()
            // What stands beside a reference in version 3.0 is passed over, and often meant as a remark.
            if schema.node["$ref"] != nil, document.dialect == .openAPI30 { continue }
            checkTypes(of: schema)
            checkDialect(of: schema)
            checkRequired(of: schema, extensions: extensions[schema.node.line] ?? [])
            checkValues(of: schema)
            if let pattern = schema.node["pattern"], let text = pattern.string, !Self.hasLargeCount(text),
                RegularExpression(text, steps: limits.web.patternSteps) == nil
            {
                report(Self.pattern, line: pattern.line, "\(schema.label): \(text)")
            }
        }
    }

    /// ECMAScript allows any count in braces; the engine used here stops at 65,535.
    private static func hasLargeCount(_ pattern: String) -> Bool {
        pattern.split { "{,}".contains($0) }.contains { Int($0).map { $0 > 65_535 } == true }
    }

    private mutating func checkTypes(of schema: APIDocument.Place) {
        guard let type = schema.node["type"] else { return }
        for name in [type.text].compactMap(\.self) + type.elements.compactMap(\.text) where !Self.types.contains(name) {
            report(Self.type, line: type.line, "\(schema.label): type \(name)")
        }
        if type.string == "array", schema.node["items"] == nil, document.dialect == .openAPI30 {
            report(Self.items, line: type.line, schema.label)
        }
    }

    private mutating func checkDialect(of schema: APIDocument.Place) {
        let node = schema.node
        var foreign: [String] = []
        switch document.dialect {
        case .openAPI30:
            foreign = Self.later.filter { node[$0] != nil }
            if node["type"].map({ !$0.elements.isEmpty || $0.string == "null" }) ?? false {
                foreign.append("type with null or a list")
            }
            for name in ["exclusiveMinimum", "exclusiveMaximum"] where node[name]?.number != nil {
                foreign.append("\(name) with a number")
            }
        case .jsonSchema:
            if node["nullable"] != nil { foreign.append("nullable") }
            for name in ["exclusiveMinimum", "exclusiveMaximum"] where node[name]?.bool != nil {
                foreign.append("\(name) with a flag")
            }
        }
        guard !foreign.isEmpty else { return }
        let line = node.members.first { member in foreign.contains { $0.hasPrefix(member.name) } }?.line ?? node.line
        report(
            Self.dialect, line: line,
            "\(schema.label): \(foreign.joined(separator: ", ")) in version \(document.version)")
    }

    private mutating func checkRequired(of schema: APIDocument.Place, extensions: Set<String>) {
        let node = schema.node
        // Where schemas are combined, the property may be described in another one.
        let isCombined = schema.isPart || ["allOf", "anyOf", "oneOf", "$ref", "if"].contains { node[$0] != nil }
        guard !isCombined, let properties = node["properties"], node["patternProperties"] == nil,
            node["additionalProperties"].map({ $0.bool == false }) ?? true
        else { return }
        let names = Set(properties.members.map(\.name))
        for name in node["required"]?.elements ?? [] {
            if let text = name.string, !names.contains(text), !extensions.contains(text) {
                report(Self.required, line: name.line, "\(schema.label): \(text)")
            }
        }
    }

    private mutating func checkValues(of schema: APIDocument.Place) {
        guard let listed = schema.node["enum"]?.elements, !listed.isEmpty else { return }
        var checker = SchemaChecker(document, limits: limits)
        let typed = schema.node.members.filter { ["type", "nullable"].contains($0.name) }
        let form = DocumentNode(value: .mapping(typed), line: schema.node.line)
        var seen: Set<JSONValue> = []
        for value in listed {
            let text = value.text ?? "null"
            if !seen.insert(value.asJSON).inserted {
                report(Self.values, line: value.line, "\(schema.label): \(text) twice")
            } else if let problem = checker.problems(of: value.asJSON, against: form).first {
                report(Self.values, line: value.line, "\(schema.label): \(text) \(problem)")
            }
        }
    }
}

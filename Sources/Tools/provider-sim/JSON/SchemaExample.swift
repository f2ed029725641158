/// A simple value that fits a JSON schema.
///
/// It follows `const`, `enum`, `$ref` within the schema, the first of several choices, and `type` in the spelling of
/// Gemini too; arrays are empty unless `minItems` requires items. Other lengths and ranges are ignored.
struct SchemaExample {
    private let root: JSON
    private var maximumItems = Limits.exampleItems

    private init(root: JSON) { self.root = root }

    /// As JSON text, with every property that is named.
    static func text(for schema: JSON) -> String { SchemaExample(root: schema).value(schema, depth: 0) }

    private func value(_ schema: JSON, depth: Int) -> String {
        // A schema may contain itself.
        guard depth < Limits.schemaDepth else { return "null" }
        if let constant = schema["const"] ?? schema["enum"]?.array?.first { return constant.text }
        let choice = ["anyOf", "oneOf", "allOf"].lazy.compactMap { schema[$0]?.array?.first }.first
        if let next = choice ?? schema["$ref"]?.string.flatMap(definition) { return value(next, depth: depth + 1) }
        let type = schema["type"]?.string ?? schema["type"]?.array?.first?.string
        switch type?.lowercased() {
        case "string": return "\"example text\""
        case "number", "integer": return "1"
        case "boolean": return "true"
        case "null": return "null"
        case "array": return array(schema, depth: depth)
        default: return object(schema, depth: depth)
        }
    }

    private func array(_ schema: JSON, depth: Int) -> String {
        let count = min(schema["minItems"]?.integer ?? 0, maximumItems)
        guard count > 0 else { return "[]" }
        var nested = self
        nested.maximumItems /= count
        let item = nested.value(schema["items"] ?? .object([]), depth: depth + 1)
        return "[" + repeatElement(item, count: count).joined(separator: ",") + "]"
    }

    private func object(_ schema: JSON, depth: Int) -> String {
        guard case .object(let properties)? = schema["properties"] else { return "{}" }
        let members = properties.map { "\(JSON.quoted($0.name)):\(value($0.value, depth: depth + 1))" }
        return "{" + members.joined(separator: ",") + "}"
    }

    /// `#/$defs/Name`.
    private func definition(_ reference: String) -> JSON? {
        reference.split(separator: "/").dropFirst().reduce(root) { $0?[String($1)] }
    }
}

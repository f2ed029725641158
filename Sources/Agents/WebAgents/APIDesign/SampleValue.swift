import AnalysisKit
import JSON

extension APIDocument {
    /// A value that a schema permits: its own example where there is one, else the simplest. Nil where none can be
    /// told, as for text that must match a pattern.
    func sample(of schema: DocumentNode, depth: Int = 0) -> JSONValue? {
        guard depth < 8, let node = resolved(schema) else { return nil }
        let told = [
            node["example"], node["examples"]?.elements.first, node["default"], node["const"],
            node["enum"]?.elements.first,
        ]
        if let value = told.lazy.compactMap(\.self).first { return value.asJSON }
        let shape = shape(of: schema)
        if let variant = shape.variants.first, shape.types.isEmpty { return sample(of: variant, depth: depth + 1) }
        if let value = shape.values?.first { return value }
        if shape.types.contains("string") { return text(shape).map(JSONValue.string) }
        if shape.types.contains("integer") { return .integer(Int64(exactly: number(shape).rounded(.up)) ?? 1) }
        if shape.types.contains("number") { return .number(number(shape)) }
        if shape.types.contains("boolean") { return true }
        if shape.types.contains("array") {
            let count = Int(exactly: shape.bounds["minItems"] ?? 0) ?? 0
            guard count <= 10 else { return nil }
            guard count > 0 else { return [] }
            guard let items = shape.items, let element = sample(of: items, depth: depth + 1) else { return nil }
            return .array(Array(repeating: element, count: count))
        }
        guard shape.types.contains("object") else { return nil }
        var members: [String: JSONValue] = [:]
        for property in shape.properties where shape.required.contains(property.name) {
            if self.shape(of: property.value).isReadOnly { continue }
            guard let value = sample(of: property.value, depth: depth + 1) else { return nil }
            members[property.name] = value
        }
        return JSONValue(members: members)
    }

    private func text(_ shape: SchemaShape) -> String? {
        if let format = shape.format.flatMap(StringFormat.init) { return format.example }
        guard shape.pattern == nil else { return nil }
        let least = Int(exactly: shape.bounds["minLength"] ?? 0) ?? 0
        let most = Int(exactly: shape.bounds["maxLength"] ?? 100) ?? 100
        guard (0...1_000).contains(least), least <= most else { return nil }
        let word = "example"
        return word.count < least ? String(repeating: "e", count: least) : String(word.prefix(most))
    }

    private func number(_ shape: SchemaShape) -> Double {
        let least = shape.bounds["minimum"] ?? shape.bounds["exclusiveMinimum"].map { $0 + 1 } ?? -.infinity
        let most = shape.bounds["maximum"] ?? shape.bounds["exclusiveMaximum"].map { $0 - 1 } ?? .infinity
        return max(least, min(most, 1))
    }
}

import JSON

/// Rewrites a tool's input schema into the form that model providers require.
///
/// The result may allow more than the original. The server still validates the arguments.
enum ToolSchema {
    private typealias Members = [String: JSONValue]

    private static let combinators = ["allOf", "anyOf", "oneOf"]
    private static let types: Set<String> = ["object", "array", "string", "number", "integer", "boolean", "null"]
    /// Bounds the references that are followed at the top level, which may form a cycle.
    private static let mostReferences = 64

    static func repaired(_ schema: JSONValue) -> JSONValue {
        var references = mostReferences
        var root = flattened(schema, in: schema, references: &references)
        for keyword in ["$schema", "enum", "const", "not"] { root[keyword] = nil }
        root["type"] = "object"
        if root["properties"]?.objectValue == nil { root["properties"] = [:] }
        return normalized(JSONValue(members: root))
    }

    /// The top level must be one object, so a reference is resolved and alternatives are merged.
    private static func flattened(_ schema: JSONValue, in document: JSONValue, references: inout Int) -> Members {
        var members = schema.objectValue ?? [:]
        if let path = members.removeValue(forKey: "$ref")?.stringValue, references > 0 {
            references -= 1
            var target = document
            for name in path.split(separator: "/").dropFirst() { target = target[String(name)] ?? [:] }
            members.merge(flattened(target, in: document, references: &references)) { own, _ in own }
        }
        for keyword in combinators {
            guard let listed = members.removeValue(forKey: keyword)?.arrayValue else { continue }
            let branches = listed.map { flattened($0, in: document, references: &references) }
            var variants: [String: [JSONValue]] = [:]
            for branch in branches {
                for (name, property) in branch["properties"]?.objectValue ?? [:]
                where variants[name]?.contains(property) != true {
                    variants[name, default: []].append(property)
                }
            }
            let merged = variants.mapValues { list -> JSONValue in list.count == 1 ? list[0] : ["anyOf": .array(list)] }
            members["properties"] = JSONValue(members: merged.merging(members["properties"]?.objectValue ?? [:]) { $1 })
            let lists = branches.map(requiredNames)
            let shared = lists.joined().filter { name in keyword == "allOf" || lists.allSatisfy { $0.contains(name) } }
            members["required"] = .array(requiredNames(members).union(shared).sorted().map(JSONValue.string))
        }
        return members
    }

    private static func requiredNames(_ members: Members) -> Set<String> {
        Set(members["required"]?.arrayValue?.compactMap(\.stringValue) ?? [])
    }

    private static func normalized(_ schema: JSONValue) -> JSONValue {
        var members = (schema.objectValue ?? [:]).filter { $0.value != .null || ["default", "const"].contains($0.key) }
        if let type = members["type"]?.stringValue?.lowercased() {
            members["type"] = types.contains(type) ? .string(type) : nil
        }
        // Older drafts have these keywords as flags, and a tuple as a list of items.
        for keyword in ["required", "exclusiveMinimum", "exclusiveMaximum"] where members[keyword]?.boolValue != nil {
            members[keyword] = nil
        }
        if let tuple = members["items"]?.arrayValue {
            members["items"] = tuple.isEmpty ? [:] : ["anyOf": .array(tuple)]
        }
        let declared = members["type"].map { $0.arrayValue ?? [$0] } ?? []
        if declared.contains("array"), members["items"]?.objectValue == nil { members["items"] = [:] }
        if declared.contains("object"), members["properties"]?.objectValue == nil {
            members["properties"] = [:]
            members["additionalProperties"] = members["additionalProperties"] ?? .bool(true)
        }
        for keyword in ["properties", "patternProperties", "$defs", "definitions"] {
            guard let schemas = members[keyword]?.objectValue else { continue }
            members[keyword] = JSONValue(members: schemas.filter { $0.value != .bool(false) }.mapValues(normalized))
        }
        for keyword in combinators + ["prefixItems"] {
            if let schemas = members[keyword]?.arrayValue { members[keyword] = .array(schemas.map(normalized)) }
        }
        for keyword in ["items", "additionalProperties"] {
            if let inner = members[keyword], inner.objectValue != nil { members[keyword] = normalized(inner) }
        }
        return JSONValue(members: members)
    }
}

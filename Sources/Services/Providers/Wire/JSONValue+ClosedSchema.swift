import JSON

extension JSONValue {
    private static let bounds: Set<String> = [
        "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength", "maxLength",
        "minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties",
    ]

    /// This JSON Schema as Anthropic accepts it: every object closed, and bounds moved into the descriptions. Nil if
    /// closing an object would forbid the members that the schema is meant to allow.
    var closedSchema: JSONValue? {
        guard case .object(let object) = self, !object.members.isEmpty else { return nil }
        var members: [JSONObject.Member] = []
        var notes: [String] = object["description"]?.stringValue.map { [$0] } ?? []
        for member in object.members {
            var value = member.value
            switch member.name {
            case "description", "additionalProperties": continue
            case _ where Self.bounds.contains(member.name):
                notes.append("\(member.name): \(String(decoding: value.written(), as: UTF8.self))")
                continue
            case "properties", "$defs", "definitions":
                guard case .object(let named) = value else { return nil }
                let closed = named.members.compactMap { one in one.value.closedSchema.map { (one.name, $0) } }
                guard closed.count == named.members.count else { return nil }
                value = JSONValue(pairs: closed)
            case "anyOf", "allOf", "oneOf", "prefixItems":
                let closed = value.arrayValue?.compactMap(\.closedSchema)
                guard let closed, closed.count == value.arrayValue?.count else { return nil }
                value = .array(closed)
            case "items":
                guard let closed = value.closedSchema else { return nil }
                value = closed
            default: break
            }
            members.append(.init(name: member.name, value: value))
        }
        if !notes.isEmpty { members.append(.init(name: "description", value: .string(notes.joined(separator: "; ")))) }
        let type = object["type"]
        if type == "object" || type?.arrayValue?.contains("object") == true || object["properties"] != nil {
            let others = object["additionalProperties"]
            guard others == false || others == nil && object["properties"] != nil else { return nil }
            members.append(.init(name: "additionalProperties", value: false))
        }
        return .object(JSONObject(members))
    }
}

import JSON

/// Converts plain values to the properties of a database entry.
enum NotionProperties {
    /// A text property's value.
    static func text(_ text: String) -> JSONValue {
        .array(RichText.notionText([RichText.Run(text: text.limited(to: 20_000))]))
    }

    static func titleName(in schema: JSONValue) -> String {
        schema.pairs.first { $0.value["type"] == "title" }?.name ?? "title"
    }

    /// The parameters `title` and `properties`. An object is taken as a value in Notion's own format.
    /// - Parameter schema: the `properties` of a data source or of one of its pages.
    static func values(_ input: ActionInput, schema: JSONValue) throws -> JSONValue {
        var pairs = try (input["properties"]?.pairs ?? []).map { name, value -> (name: String, value: JSONValue) in
            if case .object = value { return (name, value) }
            guard let type = schema[name]?.text("type") else {
                let known = schema.pairs.map(\.name).joined(separator: ", ")
                throw Refusal("the database has no property \(name); it has \(known)".line(limitedTo: 500))
            }
            guard let converted = converted(value, to: type) else {
                throw Refusal("parameters.properties.\(name) does not fit the property's type, \(type)")
            }
            return (name, JSONValue(pairs: [(type, converted)]))
        }
        if let title = input.text("title") {
            pairs.append((titleName(in: schema), ["title": text(title.line(limitedTo: 2_000))]))
        }
        return JSONValue(pairs: pairs)
    }

    private static func converted(_ value: JSONValue, to type: String) -> JSONValue? {
        // The name of an option cannot contain a comma.
        func option(_ name: String) -> JSONValue { ["name": name.replacing(",", with: " ").line(limitedTo: 100).json] }
        let string = value.stringValue
        let strings = value.arrayValue?.compactMap(\.stringValue) ?? string.map { [$0] }
        let isEmpty = value == .null || value == ""
        switch type {
        case "title", "rich_text":
            return text(isEmpty ? "" : string ?? String(decoding: value.written(), as: UTF8.self))
        case "checkbox": return value.boolValue.map { .bool($0) }
        case "multi_select": return isEmpty ? [] : strings.map { .array($0.prefix(100).map(option)) }
        case "relation", "people": return isEmpty ? [] : strings.map { .array($0.prefix(100).map { ["id": $0.json] }) }
        case _ where isEmpty: return .null
        case "number": return value.numberValue == nil ? string.flatMap { Double($0) }.map { .number($0) } : value
        case "select", "status": return string.map(option)
        case "date": return string.map { ["start": $0.json] }
        case "url", "email", "phone_number": return string?.json
        default: return nil
        }
    }
}

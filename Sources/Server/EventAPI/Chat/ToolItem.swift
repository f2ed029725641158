import JSON

/// An item of a stream that describes a tool call, reduced to what the public may see of it.
enum ToolItem {
    case call(id: String, name: String, arguments: JSONValue?)
    case result(id: String, value: JSONValue?, hasFailed: Bool)

    /// Nil for other items.
    init?(_ item: JSONValue) {
        let id = item["id"]?.stringValue ?? ""
        let isPublic = item["public"]?.boolValue == true
        switch item["type"]?.stringValue {
        case "tool_call":
            self = .call(
                id: id, name: item["name"]?.stringValue ?? "tool", arguments: isPublic ? item["arguments"] : nil)
        case "tool_result":
            let hasFailed = item["failed"]?.boolValue == true
            self = .result(id: id, value: isPublic && !hasFailed ? item["result"] : nil, hasFailed: hasFailed)
        default: return nil
        }
    }

    var json: JSONValue {
        switch self {
        case .call(let id, let name, let arguments):
            ["type": "tool_call", "id": .string(id), "name": .string(name), "arguments": arguments ?? .null]
        case .result(let id, let value, let hasFailed):
            ["type": "tool_result", "id": .string(id), "result": value ?? .null, "failed": .bool(hasFailed)]
        }
    }
}

import APICore
import APISupport
import JSON
import Providers

extension ChatCompletionsFormat {
    static func messages(_ value: JSONNode) throws(Problem) -> [ChatMessage] {
        let elements = try value.elements("messages")
        var messages: [ChatMessage] = []
        messages.reserveCapacity(elements.count)
        for (place, message) in elements.enumerated() { messages.append(try self.message(message, place)) }
        return messages
    }

    private static func message(_ value: JSONNode, _ place: Int) throws(Problem) -> ChatMessage {
        let role: ChatMessage.Role
        switch value["role"]?.stringValue {
        case "system", "developer": role = .system
        case "user": role = .user
        case "assistant": role = .assistant
        case "tool": role = .tool
        default: throw .badRequest("messages[\(place)].role", "must be system, developer, user, assistant or tool")
        }
        var message = ChatMessage(role, parts: try parts(value, place))
        switch role {
        case .assistant:
            message.reasoning = value["reasoning_content"]?.stringValue
            if let calls = value.given("tool_calls") { message.toolCalls = try toolCalls(calls, place) }
        case .tool:
            guard let id = value["tool_call_id"]?.stringValue else {
                throw .badRequest("messages[\(place)].tool_call_id", "is required")
            }
            message.toolCallID = id
        case .system, .user: break
        }
        return message
    }

    /// An assistant that has only asked for tools has said nothing.
    private static func parts(_ message: JSONNode, _ place: Int) throws(Problem) -> [ContentPart] {
        let field = { "messages[\(place)].content" }
        switch message["content"]?.value {
        case .string(let text): return [.text(text)]
        case .array(let parts):
            return try parts.map { part throws(Problem) in
                if let text = part["text"]?.stringValue ?? part["refusal"]?.stringValue { return .text(text) }
                guard let image = part["image_url"], message["role"]?.stringValue == "user" else {
                    return try .other(part, fileData: part["file"]?["file_data"], field())
                }
                return try .image(url: image["url"]?.stringValue, detail: image["detail"]?.stringValue, field())
            }
        case nil, .null:
            if let refusal = message["refusal"]?.stringValue { return [.text(refusal)] }
            guard message.given("tool_calls") != nil else { throw .badRequest(field(), "is required") }
            return []
        case .bool, .integer, .number, .object: throw .badRequest(field(), "must be a string or an array of parts")
        }
    }

    private static func toolCalls(_ value: JSONNode, _ place: Int) throws(Problem) -> [ToolCall] {
        let field = "messages[\(place)].tool_calls"
        var calls: [ToolCall] = []
        for call in try value.elements(field) {
            guard let id = call["id"]?.stringValue, let function = call["function"],
                let name = function["name"]?.stringValue, let arguments = function["arguments"]?.stringValue
            else {
                throw .badRequest(field, "must have id, function.name and function.arguments, as returned by the model")
            }
            calls.append(ToolCall(id: id, name: name, arguments: arguments))
        }
        return calls
    }
}

import APICore
import APISupport
import JSON
import Providers

/// OpenAI's `POST /v1/responses`, without state: each request carries the whole conversation.
struct ResponsesFormat: ClientFormat {
    /// A tool that providers see as a plain function.
    struct WrappedTool: Sendable {
        var name: String
        var namespace: String?
        /// It takes free text, which providers see as the argument `input`.
        var isCustom: Bool
    }

    static let dialect = Dialect.openAIResponses

    private(set) var request = ModelRequest()
    /// By the name that providers see.
    private(set) var wrappedTools: [String: WrappedTool] = [:]
    /// The request's fields that a response repeats.
    private(set) var echoed: [String: JSONValue] = ["parallel_tool_calls": true, "tool_choice": "auto", "tools": []]
    /// Of tool results that are not followed by another message yet.
    private var pendingImages: [ContentPart] = []

    init(_ members: [JSONMember]) throws(Problem) {
        // `tool_choice` refers to the tools.
        let given = members.filter { !$0.value.isNull }
        for member in given where member.name != "tool_choice" { try take(member.name, member.value) }
        if let choice = given.first(where: { $0.name == "tool_choice" }) { try takeToolChoice(choice.value) }
        guard given.contains(where: { $0.name == "input" }) else { throw .badRequest("input", "is required") }
        for member in given where echoed[member.name] != nil { echoed[member.name] = JSONValue(member.value) }
    }

    private mutating func take(_ name: String, _ value: JSONNode) throws(Problem) {
        switch name {
        case "input": try takeInput(value)
        case "instructions": request.chat.messages.insert(ChatMessage(.system, try value.text(name)), at: 0)
        case "model": request.model = try value.text(name)
        case "stream": request.isStream = try value.flag(name)
        case "max_output_tokens": request.chat.maximumOutputTokens = try value.count(name)
        case "temperature": request.chat.temperature = try value.fraction(name)
        case "top_p": request.chat.topP = try value.fraction(name)
        case "parallel_tool_calls": request.takesOneToolCall = try !value.flag(name)
        case "tools":
            for (index, tool) in try value.elements(name).enumerated() { try takeTool(tool, "tools[\(index)]") }
        case "text":
            if let format = try value.object(name).given("format") {
                request.chat.format = try ChatCompletionsFormat.format(format, schema: format, "text.format")
            }
            if let verbosity = value.given("verbosity") { forward("verbosity", verbosity) }
        case "reasoning": if let effort = try value.object(name).given("effort") { forward("reasoning_effort", effort) }
        case "previous_response_id", "conversation", "prompt":
            request.require(
                name,
                orFail: .badRequest(
                    name, "is not supported: AMAS stores no responses, so send the whole conversation as input"))

        case "background": if try value.flag(name) { throw .badRequest(name, "is not supported") }
        case "include", "store", "stream_options": if !Self.isOff(JSONValue(value)) { request.dropped.append(name) }
        default: forward(name, value)
        }
    }

    private static func isOff(_ value: JSONValue) -> Bool { value == false || value == [] }

    private mutating func forward(_ name: String, _ value: JSONNode) {
        request.forward(name, JSONValue(value), to: .openAIChat, ifAmong: ChatCompletionsFormat.forwarded)
    }

    // MARK: Tools

    private static func functionName(_ name: String, in namespace: String?) -> String {
        namespace.map { "\($0)__\(name)" } ?? name
    }

    private mutating func takeTool(_ tool: JSONNode, _ field: String, namespace: String? = nil) throws(Problem) {
        let type = try tool.required("type", in: field)
        switch type {
        case "function", "custom":
            var definition = try tool.toolDefinition(field)
            let wrapped = WrappedTool(name: definition.name, namespace: namespace, isCustom: type == "custom")
            definition.name = Self.functionName(wrapped.name, in: namespace)
            if wrapped.isCustom {
                definition.parameters = [
                    "type": "object", "properties": ["input": ["type": "string"]], "required": ["input"],
                ]
                if let grammar = tool["format"]?["definition"]?.stringValue {
                    definition.description += "\n\nThe input follows this grammar:\n\(grammar)"
                }
            }
            if wrapped.isCustom || namespace != nil { wrappedTools[definition.name] = wrapped }
            request.offer(definition)
        case "namespace":
            let name = try tool.required("name", in: field)
            for (index, inner) in try (tool["tools"]?.elements("\(field).tools") ?? []).enumerated() {
                try takeTool(inner, "\(field).tools[\(index)]", namespace: name)
            }
        // Hosted tools such as web_search run only at OpenAI.
        default: request.dropped.append("tools.\(type)")
        }
    }

    private mutating func takeToolChoice(_ value: JSONNode) throws(Problem) {
        if !["", "allowed_tools", "custom", "function"].contains(value.blockType) {
            return request.require(
                "tool_choice",
                orFail: .badRequest("tool_choice", "names a tool that needs a provider of the Responses API"))
        }
        try ChatCompletionsFormat.takeToolChoice(value, allowed: value, into: &request.chat) { tool in
            tool["name"]?.stringValue.map { Self.functionName($0, in: tool["namespace"]?.stringValue) }
        }
    }

    // MARK: Input

    private mutating func takeInput(_ value: JSONNode) throws(Problem) {
        if let text = value.stringValue { return request.chat.messages.append(ChatMessage(.user, text)) }
        var reasoning: String?
        for (index, item) in try value.elements("input").enumerated() {
            let field = "input[\(index)]"
            let type =
                try item.given("type")?.text("\(field).type") ?? (item["role"] == nil ? "item_reference" : "message")
            if !type.hasSuffix("_output") { flushImages() }
            switch type {
            case "message":
                let name = try item.required("role", in: field)
                guard let role = ChatMessage.Role(rawValue: name == "developer" ? "system" : name), role != .tool else {
                    throw .badRequest("\(field).role", "must be system, developer, user or assistant")
                }
                request.chat.messages.append(
                    ChatMessage(role, parts: try Self.parts(item["content"], "\(field).content")))
            case "function_call", "custom_tool_call":
                try takeCall(item, isCustom: type == "custom_tool_call", after: reasoning, field)
                reasoning = nil
            case "function_call_output", "custom_tool_call_output":
                let parts = try Self.parts(item["output"], "\(field).output")
                let (result, images) = ChatMessage.toolResult(parts, for: try item.required("call_id", in: field))
                request.chat.messages.append(result)
                pendingImages += images
            case "reasoning":
                guard case .array(let parts)? = item["summary"]?.value, !parts.isEmpty else { break }
                reasoning = parts.compactMap { $0["text"]?.stringValue }.joined()
            case "item_reference":
                request.require(
                    type,
                    orFail: .badRequest(
                        field, "refers to a stored item, and AMAS stores none; set store to false in the client"))
            case "compaction":
                // Without this item, another provider would respond to a conversation that has lost its history.
                request.require(
                    "compaction items",
                    orFail: .badRequest(
                        field, "is an encrypted compaction, which needs a provider of the Responses API"))
                request.chat.messages.append(ChatMessage(.user, parts: [.note(omitting: type)]))
            case "additional_tools", "tool_search_output":
                for (position, tool) in try (item["tools"]?.elements("\(field).tools") ?? []).enumerated() {
                    try takeTool(tool, "\(field).tools[\(position)]")
                }
            default: request.dropped.append("input.\(type)")
            }
        }
        flushImages()
    }

    private mutating func flushImages() {
        if !pendingImages.isEmpty { request.chat.messages.append(ChatMessage(.user, parts: pendingImages)) }
        pendingImages = []
    }

    /// Calls that follow each other, and the text before them, are one message.
    private mutating func takeCall(_ item: JSONNode, isCustom: Bool, after reasoning: String?, _ field: String)
        throws(Problem)
    {
        var arguments = try item.required(isCustom ? "input" : "arguments", in: field)
        if isCustom {
            arguments = String(decoding: (["input": .string(arguments)] as JSONValue).written(), as: UTF8.self)
        }
        let name = Self.functionName(try item.required("name", in: field), in: item["namespace"]?.stringValue)
        let call = ToolCall(id: try item.required("call_id", in: field), name: name, arguments: arguments)
        if request.chat.messages.last?.role != .assistant { request.chat.messages.append(ChatMessage(.assistant, "")) }
        let last = request.chat.messages.count - 1
        request.chat.messages[last].toolCalls.append(call)
        if let reasoning { request.chat.messages[last].reasoning = reasoning }
    }

    private static func parts(_ content: JSONNode?, _ field: String) throws(Problem) -> [ContentPart] {
        guard let content else { throw .badRequest(field, "is required") }
        if let text = content.stringValue { return [.text(text)] }
        return try content.elements(field).map { part throws(Problem) in
            if let text = part["text"]?.stringValue ?? part["refusal"]?.stringValue { return .text(text) }
            guard part["type"]?.stringValue == "input_image", part.given("file_id") == nil else {
                return try .other(part, fileData: part["file_data"], field)
            }
            return try .image(url: part["image_url"]?.stringValue, detail: part["detail"]?.stringValue, field)
        }
    }
}

import APICore
import APISupport
import JSON
import Providers

/// Anthropic's `POST /v1/messages`.
struct MessagesFormat: ClientFormat {
    static let dialect = Dialect.anthropicMessages

    /// The parameters that a translation keeps for Anthropic's dialect.
    private static let forwarded: Set<String> = ["metadata", "top_k"]

    private(set) var request = ModelRequest()
    /// Whether the client asked for thinking blocks. Others expect the text in the first block.
    private(set) var showsReasoning: Bool = false
    /// The names of the tools that a translation leaves out.
    private var droppedTools: Set<String> = []

    init(_ members: [JSONMember]) throws(Problem) {
        for member in members where !member.value.isNull { try take(member.name, member.value) }
        // A system message can change the effort from its turn on.
        let messages = members.first { $0.name == "messages" }?.value.arrayElements ?? []
        if let effort = messages.compactMap({ $0["output_config"]?.given("effort") }).last { takeEffort(effort) }
        if members.contains(where: { Self.hasCacheControl($0.value) }) { request.dropped.append("cache_control") }
        if case .function(let name) = request.chat.toolChoice, droppedTools.contains(name) {
            request.chat.toolChoice = .automatic
            request.dropped.append("tool_choice")
        }
        guard request.chat.messages.contains(where: { $0.role != .system }) else {
            throw .badRequest("messages", "is required")
        }
    }

    /// It can be on a tool, on a system block, or on a block of a message.
    private static func hasCacheControl(_ list: JSONNode) -> Bool {
        guard case .array(let elements) = list.value else { return false }
        return elements.contains { $0["cache_control"] != nil || $0["content"].map(hasCacheControl) == true }
    }

    private mutating func take(_ name: String, _ value: JSONNode) throws(Problem) {
        switch name {
        case "messages":
            for (index, message) in try value.elements(name).enumerated() {
                try takeMessage(message, "messages[\(index)]")
            }
        case "system":
            // Claude Code adds this block for Anthropic only. It varies, so other providers would cache nothing after it.
            let parts = try parts(value, name).filter { $0.text?.hasPrefix("x-anthropic-billing-header:") != true }
            request.chat.messages.insert(ChatMessage(.system, parts: parts), at: 0)
        case "model": request.model = try value.text(name)
        case "stream": request.isStream = try value.flag(name)
        case "max_tokens" where value.integerValue == 0:
            // Such a request only fills the prompt cache.
            request.chat.maximumOutputTokens = 0
            request.require("max_tokens: 0", orFail: .badRequest(name, "can be 0 only for the anthropic dialect"))
        case "max_tokens": request.chat.maximumOutputTokens = try value.count(name)
        case "temperature": request.chat.temperature = try value.fraction(name)
        case "top_p": request.chat.topP = try value.fraction(name)
        case "stop_sequences": request.chat.stop = try value.texts(name)
        case "tools":
            for (index, tool) in try value.elements(name).enumerated() {
                try takeTool(tool, "tools[\(index)]")
            }
        case "tool_choice": try takeToolChoice(value)
        case "output_config", "output_format":
            let format = name == "output_format" ? value : try value.object(name).given("format")
            if let schema = format?.given("schema") {
                request.chat.format = .jsonSchema(name: "response", schema: JSONValue(schema), isStrict: false)
            }
            if let effort = value.given("effort") { takeEffort(effort) }
        case "thinking": takeThinking(value)
        default: request.forward(name, JSONValue(value), to: .anthropicMessages, ifAmong: Self.forwarded)
        }
    }

    /// An explicit effort takes precedence over the one that `thinking` implies, unless thinking is disabled.
    private mutating func takeEffort(_ value: JSONNode) {
        guard let effort = value.stringValue.flatMap(ReasoningEffort.init(rawValue:)), request.chat.effort != .off
        else {
            return request.dropped.append("output_config.effort")
        }
        request.chat.effort = effort
    }

    private mutating func takeThinking(_ value: JSONNode) {
        showsReasoning = value.blockType != "disabled"
        let implied = value["budget_tokens"]?.integerValue.map { ReasoningEffort(budgetTokens: Int($0)) } ?? .high
        request.chat.effort = showsReasoning ? request.chat.effort ?? implied : .off
    }

    private mutating func takeTool(_ tool: JSONNode, _ field: String) throws(Problem) {
        // Tools with a versioned type run at Anthropic, or have a schema that only its models know.
        if let type = tool["type"]?.stringValue, type != "custom" {
            if let name = tool["name"]?.stringValue { droppedTools.insert(name) }
            return request.dropped.append("tools.\(type)")
        }
        request.offer(try tool.toolDefinition(field, schemaName: "input_schema"))
    }

    private mutating func takeToolChoice(_ value: JSONNode) throws(Problem) {
        switch value["type"]?.stringValue {
        case "auto": request.chat.toolChoice = .automatic
        case "any": request.chat.toolChoice = .required
        case "none": request.chat.toolChoice = .none
        case "tool": request.chat.toolChoice = .function(try value.required("name", in: "tool_choice"))
        default: throw .badRequest("tool_choice.type", "must be auto, any, tool or none")
        }
        let field = "disable_parallel_tool_use"
        request.takesOneToolCall = try value.given(field)?.flag("tool_choice.\(field)") ?? false
    }

    /// A user's tool results become messages of their own, before the rest.
    private mutating func takeMessage(_ value: JSONNode, _ field: String) throws(Problem) {
        guard let role = ChatMessage.Role(rawValue: try value.required("role", in: field)), role != .tool else {
            throw .badRequest("\(field).role", "must be user or assistant")
        }
        let field = "\(field).content"
        if role == .system, value["content"] == nil, value["output_config"] != nil { return }
        guard let content = value["content"] else { throw .badRequest(field, "is required") }
        if let text = content.stringValue { return request.chat.messages.append(ChatMessage(role, text)) }
        var (parts, calls, reasoning) = ([ContentPart](), [ToolCall](), "")
        for block in try content.elements(field) {
            switch block["type"]?.stringValue {
            case "tool_use":
                let arguments = (block["input"].map { JSONValue($0) } ?? [:]).written()
                calls.append(
                    ToolCall(
                        id: try block.required("id", in: field), name: try block.required("name", in: field),
                        arguments: String(decoding: arguments, as: UTF8.self)))
            case "tool_result":
                var content =
                    try block.given("content").map { node throws(Problem) in try self.parts(node, field) } ?? []
                if block["is_error"].map({ JSONValue($0) }) == true { content.insert(.text("The tool failed."), at: 0) }
                let (result, images) = ChatMessage.toolResult(
                    content, for: try block.required("tool_use_id", in: field))
                request.chat.messages.append(result)
                parts += images
            case "thinking": reasoning += block["thinking"]?.stringValue ?? ""
            case "redacted_thinking": break
            default: parts += try self.parts(ofBlock: block, field)
            }
        }
        guard !parts.isEmpty || !calls.isEmpty else { return }
        var message = ChatMessage(role, parts: parts)
        (message.toolCalls, message.reasoning) = (calls, reasoning.isEmpty ? nil : reasoning)
        request.chat.messages.append(message)
    }

    private mutating func parts(_ content: JSONNode, _ field: String) throws(Problem) -> [ContentPart] {
        if let text = content.stringValue { return [.text(text)] }
        var all: [ContentPart] = []
        for block in try content.elements(field) { all += try parts(ofBlock: block, field) }
        return all
    }

    private mutating func parts(ofBlock block: JSONNode, _ field: String) throws(Problem) -> [ContentPart] {
        let type = try block.required("type", in: field)
        let source = block["source"]
        let data = source?["data"]?.stringValue
        let mediaType = source?["media_type"]?.stringValue
        switch type {
        case "text": return [.text(try block.required("text", in: field))]
        case "image" where source?.blockType != "file":
            let inline = data.map { "data:\(mediaType ?? "image/png");base64,\($0)" }
            return [try .image(url: inline ?? source?["url"]?.stringValue, field)]
        case "image", "document":
            if source?.blockType == "text", let data { return [.text(data)] }
            if let content = source?["content"] { return try parts(content, field) }
            return [.file(FileSource(kind: type, pdf: mediaType == "application/pdf" ? data : nil))]
        case "search_result", "compaction":
            guard let content = block.given("content") else { return [] }
            return try parts(content, field)
        case "tool_reference": return [.text("The tool \(try block.required("tool_name", in: field)) is available.")]
        case "tool_addition", "tool_removal":
            let definition = block["tool"]?["definition"]
            if let definition { try takeTool(definition, field) }
            let name = (definition ?? block["tool"])?["name"]?.stringValue ?? ""
            return [.text("The tool \(name) is \(type == "tool_addition" ? "now" : "no longer") available.")]
        default:
            request.dropped.append("content.\(type)")
            return [.note(omitting: type)]
        }
    }
}

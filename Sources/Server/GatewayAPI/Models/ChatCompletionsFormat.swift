import APICore
import APISupport
import JSON
import Providers

/// OpenAI's `POST /v1/chat/completions`.
///
/// What would change the kind of response, and no provider of ours can be asked for, is refused.
struct ChatCompletionsFormat: ClientFormat {
    static let dialect = Dialect.openAIChat

    /// The parameters that a translation keeps for OpenAI's dialects. They only tune the model.
    static let forwarded: Set<String> = [
        "chat_template_kwargs", "enable_thinking", "frequency_penalty", "logit_bias", "min_p", "parallel_tool_calls",
        "prediction", "presence_penalty", "prompt_cache_key", "reasoning", "reasoning_effort", "repetition_penalty",
        "safety_identifier", "service_tier", "thinking", "top_k", "user", "verbosity",
    ]

    private(set) var request = ModelRequest()
    /// A streamed answer ends with its counts of tokens.
    private(set) var includesUsage = false

    init(_ members: [JSONMember]) throws(Problem) {
        // These two refer to the tools.
        let (given, later) = (members.filter { !$0.value.isNull }, ["tool_choice", "parallel_tool_calls"])
        for member in given where !later.contains(member.name) { try take(member.name, member.value) }
        for member in given where later.contains(member.name) { try take(member.name, member.value) }
        guard !request.chat.messages.isEmpty else { throw .badRequest("messages", "is required") }
    }

    private mutating func take(_ name: String, _ value: JSONNode) throws(Problem) {
        switch name {
        case "messages": request.chat.messages = try Self.messages(value)
        case "model": request.model = try value.text(name)
        case "stream": request.isStream = try value.flag(name)
        case "stream_options":
            includesUsage = try value.object(name).given("include_usage")?.flag("stream_options.include_usage") ?? false
        case "max_tokens", "max_completion_tokens": request.chat.maximumOutputTokens = try value.count(name)
        case "temperature": request.chat.temperature = try value.fraction(name)
        case "top_p": request.chat.topP = try value.fraction(name)
        case "stop": request.chat.stop = try value.texts(name)
        case "seed": request.chat.seed = try value.whole(name)
        case "tools": request.chat.tools = try Self.tools(value)
        case "tool_choice":
            try Self.takeToolChoice(value, allowed: value["allowed_tools"], into: &request.chat) {
                $0["function"]?["name"]?.stringValue
            }
        case "parallel_tool_calls":
            request.takesOneToolCall = try !value.flag(name)
            if request.takesOneToolCall, !request.chat.tools.isEmpty {
                request.forward(name, false, to: .openAIChat, ifAmong: Self.forwarded)
            }
        case "response_format": request.chat.format = try Self.format(value, schema: value["json_schema"], name)
        case "n":
            guard try value.whole(name) == 1 else { throw .badRequest(name, "more than one choice is not supported") }
        case "logprobs":
            if try value.flag(name) {
                request.require(name, orFail: .badRequest(name, "needs a provider of the openai dialect"))
            }
        case "modalities":
            guard try value.texts(name) == ["text"] else { throw .badRequest(name, "only text output is supported") }
        case "web_search_options":
            request.require(name, orFail: .badRequest(name, "is not in allow_parameters of any provider of this model"))
        case "audio": throw .badRequest(name, "is not supported")
        case "functions", "function_call": throw .badRequest(name, "is deprecated: use tools and tool_choice")
        default: request.forward(name, JSONValue(value), to: .openAIChat, ifAmong: Self.forwarded)
        }
    }

    // MARK: What the model may ask for

    private static func tools(_ value: JSONNode) throws(Problem) -> [ToolDefinition] {
        try value.elements("tools").enumerated().map { place, tool throws(Problem) in
            guard tool["type"]?.stringValue == "function", let function = tool["function"] else {
                throw .badRequest("tools[\(place)]", "must be a function")
            }
            return try function.toolDefinition("tools[\(place)].function")
        }
    }

    /// The Responses API has the same choices with less nesting.
    /// - Parameters:
    ///   - allowed: the object with the `mode` and `tools` of `allowed_tools`.
    ///   - name: reads the name from a reference to a tool.
    static func takeToolChoice(
        _ value: JSONNode, allowed: JSONNode?, into chat: inout ChatRequest, name: (JSONNode) -> String?
    ) throws(Problem) {
        switch value.stringValue {
        case "auto": chat.toolChoice = .automatic
        case "none": chat.toolChoice = .none
        case "required": chat.toolChoice = .required
        case nil where value["type"]?.stringValue == "allowed_tools":
            guard let tools = allowed?["tools"] else { throw .badRequest("tool_choice", "must list the allowed tools") }
            let names = try tools.elements("tool_choice").compactMap(name)
            chat.tools.removeAll { !names.contains($0.name) }
            chat.toolChoice = allowed?["mode"]?.stringValue == "required" ? .required : .automatic
        default:
            guard let name = name(value) else {
                throw .badRequest("tool_choice", "must be auto, none, required, allowed_tools, or name a function")
            }
            chat.toolChoice = .function(name)
        }
    }

    /// - Parameter schema: the object with the schema and its name.
    static func format(_ value: JSONNode, schema: JSONNode?, _ field: String) throws(Problem) -> ResponseFormat {
        switch value["type"]?.stringValue {
        case "text": return .text
        case "json_object": return .json
        case "json_schema":
            let field = field == "response_format" ? "\(field).json_schema" : field
            guard let schema, let name = schema["name"]?.stringValue else {
                throw .badRequest("\(field).name", "is required")
            }
            return .jsonSchema(
                name: name, schema: schema.given("schema").map { JSONValue($0) } ?? [:],
                isStrict: try schema.given("strict")?.flag("\(field).strict") ?? false)
        default: throw .badRequest("\(field).type", "must be text, json_object or json_schema")
        }
    }
}

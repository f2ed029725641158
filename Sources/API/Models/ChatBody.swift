import JSON
import Providers

/// The body of `POST /v1/chat/completions`, as clients of the OpenAI API write it.
///
/// What only tunes the model, and what is for OpenAI's own books, is passed over; what would change the kind of answer that
/// the client gets, and that no provider of ours can be asked for, is refused.
struct ChatBody {
    private(set) var model = ModelChoice.automatic
    private(set) var request = ChatRequest([])
    private(set) var isStream = false
    /// A streamed answer ends with its counts of tokens.
    private(set) var includesUsage = false
    /// Of the tools that the model asks for the client wants the first, and the others after its result.
    private(set) var takesOneToolCall = false

    init(_ members: [JSONMember]) throws(Problem) {
        for member in members where !member.value.isNull { try take(member.name, member.value) }
        guard !request.messages.isEmpty else { throw .badRequest("messages", "is required") }
    }

    private mutating func take(_ name: String, _ value: JSONNode) throws(Problem) {
        switch name {
        case "messages": request.messages = try Self.messages(value)
        case "model": model = try value.text(name)
        case "stream": isStream = try value.flag(name)
        case "stream_options":
            includesUsage = try value.object(name).given("include_usage")?.flag("stream_options.include_usage") ?? false
        case "max_tokens", "max_completion_tokens": request.maximumOutputTokens = try value.count(name)
        case "temperature": request.temperature = try value.fraction(name)
        case "top_p": request.topP = try value.fraction(name)
        case "stop": request.stop = try value.texts(name)
        case "seed": request.seed = try value.whole(name)
        case "tools": request.tools = try Self.tools(value)
        case "tool_choice": request.toolChoice = try Self.toolChoice(value)
        case "parallel_tool_calls": takesOneToolCall = try !value.flag(name)
        case "response_format": request.format = try Self.format(value)
        case "n":
            guard try value.whole(name) == 1 else { throw .badRequest(name, "more than one choice is not supported") }
        case "logprobs": if try value.flag(name) { throw .badRequest(name, "is not supported") }
        case "modalities":
            guard try value.texts(name) == ["text"] else { throw .badRequest(name, "only text output is supported") }
        case "audio", "web_search_options": throw .badRequest(name, "is not supported")
        case "functions", "function_call": throw .badRequest(name, "is deprecated: use tools and tool_choice")
        default: break
        }
    }

    // MARK: What the model may ask for

    private static func tools(_ value: JSONNode) throws(Problem) -> [ToolDefinition] {
        var tools: [ToolDefinition] = []
        for (place, tool) in try value.elements("tools").enumerated() {
            let field = "tools[\(place)]"
            guard tool["type"]?.stringValue == "function", let function = tool["function"] else {
                throw .badRequest(field, "must be a function")
            }
            guard let name = function["name"]?.stringValue else {
                throw .badRequest("\(field).function.name", "is required")
            }
            let parameters = function.given("parameters").map { JSONValue($0) }
            tools.append(
                ToolDefinition(
                    name: name,
                    description: try function.given("description")?.text("\(field).function.description") ?? "",
                    parameters: parameters ?? ["type": "object", "properties": [:]],
                    isStrict: try function.given("strict")?.flag("\(field).function.strict")))
        }
        return tools
    }

    private static func toolChoice(_ value: JSONNode) throws(Problem) -> ToolChoice {
        switch value.stringValue {
        case "auto": return .automatic
        case "none": return .none
        case "required": return .required
        default:
            guard let name = value["function"]?["name"]?.stringValue else {
                throw .badRequest("tool_choice", "must be auto, none, required, or name a function")
            }
            return .function(name)
        }
    }

    private static func format(_ value: JSONNode) throws(Problem) -> ResponseFormat {
        switch value["type"]?.stringValue {
        case "text": return .text
        case "json_object": return .json
        case "json_schema":
            guard let schema = value["json_schema"], let name = schema["name"]?.stringValue else {
                throw .badRequest("response_format.json_schema.name", "is required")
            }
            return .jsonSchema(
                name: name, schema: schema.given("schema").map { JSONValue($0) } ?? [:],
                isStrict: try schema.given("strict")?.flag("response_format.json_schema.strict") ?? false)
        default: throw .badRequest("response_format.type", "must be text, json_object or json_schema")
        }
    }
}

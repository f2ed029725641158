import Egress
import JSON

/// OpenAI's Responses API: `POST {base}/responses`. The vendor stores nothing, so reasoning travels in encrypted form.
enum OpenAIResponses: WireDialect {
    static let framing = StreamFraming.events
    static let path = "/responses"
    /// The parameters of Chat Completions that have a counterpart here.
    static let chatParameters: Set<String> = [
        "parallel_tool_calls", "prompt_cache_key", "reasoning_effort", "safety_identifier", "service_tier", "user",
        "verbosity",
    ]
    private static let fewestOutputTokens = 16

    static func chatPath(model: String, isStream: Bool) -> String { path }

    static func embeddingsPath(model: String) -> String? { OpenAIChat.embeddingsPath(model: model) }

    static func headers(_ key: ProviderKey?) -> [HTTPHeader] { bearer(key) }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let extras = JSONObject(chat.extras?.members ?? [])
        let takesSampling = provider.quirks.takesSampling
        let limit = chat.maximumOutputTokens ?? provider.maximumOutputTokens
        let text = JSONValue.fields(["format": format(chat.format), "verbosity": extras["verbosity"]])
        let input = chat.instructed().messages.flatMap { items($0, withReasoning: !chat.isMinimal) }
        let include: JSONValue? = chat.tools.isEmpty || chat.isMinimal ? nil : ["reasoning.encrypted_content"]
        let effort = chat.reasoningEffort.map(JSONValue.string) ?? extras["reasoning_effort"]
        return .fields([
            "model": .string(provider.model),
            "input": .array(input),
            "stream": .bool(isStream),
            "store": false,
            "include": include,
            "max_output_tokens": limit.map { .whole(max($0, fewestOutputTokens)) },
            "temperature": takesSampling ? chat.temperature.map(JSONValue.number) : nil,
            "top_p": takesSampling ? chat.topP.map(JSONValue.number) : nil,
            "text": text == [:] ? nil : text,
            "tools": chat.tools.isEmpty ? nil : .array(chat.tools.map(tool)),
            "tool_choice": chat.tools.isEmpty ? nil : choice(chat.toolChoice),
            "reasoning": effort.map { ["effort": $0] },
            "parallel_tool_calls": extras["parallel_tool_calls"],
            "prompt_cache_key": extras["prompt_cache_key"],
            "safety_identifier": extras["safety_identifier"],
            "service_tier": extras["service_tier"],
            "user": extras["user"],
        ])
    }

    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        OpenAIChat.body(embeddings, model: model, quirks: quirks)
    }

    private static func items(_ message: ChatMessage, withReasoning: Bool) -> [JSONValue] {
        if let id = message.toolCallID {
            return [
                [
                    "type": "function_call_output", "call_id": .string(SignedCallID(id).id),
                    "output": .string(message.text),
                ]
            ]
        }
        var items: [JSONValue] = withReasoning ? message.toolCalls.compactMap { SignedCallID($0.id).reasoningItem } : []
        let isText = message.parts.allSatisfy { $0.text != nil }
        if message.toolCalls.isEmpty || !message.text.isEmpty {
            let content: JSONValue = isText ? .string(message.text) : .array(message.parts.map(part))
            items.append(["type": "message", "role": .string(message.role.rawValue), "content": content])
        }
        for call in message.toolCalls {
            items.append([
                "type": "function_call", "call_id": .string(SignedCallID(call.id).id), "name": .string(call.name),
                "arguments": .string(call.arguments),
            ])
        }
        return items
    }

    private static func part(_ part: ContentPart) -> JSONValue {
        switch part {
        case .text(let text): ["type": "input_text", "text": .string(text)]
        case .image(let image):
            ["type": "input_image", "image_url": .string(image.url), "detail": .string(image.detail ?? "auto")]
        case .file(let file):
            [
                "type": "input_file", "filename": "document.pdf",
                "file_data": .string(FileSource.pdfPrefix + (file.pdf ?? "")),
            ]
        }
    }

    /// Unlike in Chat Completions, a function is strict by default.
    private static func tool(_ tool: ToolDefinition) -> JSONValue {
        .fields([
            "type": "function", "name": .string(tool.name),
            "description": tool.description.isEmpty ? nil : .string(tool.description), "parameters": tool.parameters,
            "strict": .bool(tool.isStrict ?? false),
        ])
    }

    private static func choice(_ choice: ToolChoice) -> JSONValue? {
        switch choice {
        case .automatic: nil
        case .none: "none"
        case .required: "required"
        case .function(let name): ["type": "function", "name": .string(name)]
        }
    }

    private static func format(_ format: ResponseFormat) -> JSONValue? {
        switch format {
        case .text: nil
        case .json: ["type": "json_object"]
        case .jsonSchema(let name, let schema, let isStrict):
            ["type": "json_schema", "name": .string(name), "strict": .bool(isStrict), "schema": schema]
        }
    }
}

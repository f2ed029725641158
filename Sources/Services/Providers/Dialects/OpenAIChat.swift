import Egress
import JSON

/// OpenAI's chat completions: `POST {base}/chat/completions`. What its many servers differ in is ``ProviderQuirks``.
enum OpenAIChat: WireDialect {
    static let framing = StreamFraming.events

    static func chatPath(model: String, isStream: Bool) -> String { "/chat/completions" }
    static func embeddingsPath(model: String) -> String? { "/embeddings" }
    static func headers(_ key: ProviderKey?) -> [HTTPHeader] { bearer(key) }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let quirks = provider.quirks
        let messages = chat.instructed(takesJSONSchema: quirks.takesJSONSchema).messages
        let limit = (chat.maximumOutputTokens ?? provider.maximumOutputTokens).map(JSONValue.whole)
        return JSONValue.fields([
            "model": .string(provider.model),
            "messages": .array(messages.map { message($0, quirks) }),
            "stream": .bool(isStream),
            "stream_options": isStream && quirks.asksForStreamUsage ? ["include_usage": true] : nil,
            quirks.outputLimitField.rawValue: limit,
            "temperature": quirks.takesSampling ? chat.temperature.map(JSONValue.number) : nil,
            "top_p": quirks.takesSampling ? chat.topP.map(JSONValue.number) : nil,
            "stop": chat.stop.isEmpty ? nil : .array(chat.stop.map(JSONValue.string)),
            quirks.seedField.rawValue: chat.seed.map(JSONValue.whole),
            "response_format": format(chat.format, quirks),
            "tools": chat.tools.isEmpty ? nil : .array(chat.tools.map { tool($0, isStrict: $0.isStrict) }),
            "tool_choice": chat.tools.isEmpty ? nil : choice(chat.toolChoice, quirks),
            "reasoning_effort": chat.reasoningEffort.map(JSONValue.string),
        ]).adding(chat.extras)
    }

    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        .fields([
            "model": .string(model),
            "input": .array(
                embeddings.inputs.map(JSONValue.string) + embeddings.tokens.map { .array($0.map(JSONValue.whole)) }),
            "encoding_format": quirks.returnsBase64Embeddings ? "base64" : nil,
            "dimensions": embeddings.dimensions.map(JSONValue.whole),
        ])
    }

    private static func message(_ message: ChatMessage, _ quirks: ProviderQuirks) -> JSONValue {
        let calls = message.toolCalls.map { call in
            JSONValue.fields([
                "id": .string(quirks.toolCallIDs.fitting(call.id)), "type": "function",
                "function": ["name": .string(call.name), "arguments": .string(call.arguments)],
            ])
        }
        let replaysReasoning = quirks.replaysReasoning && !calls.isEmpty
        return .fields([
            "role": .string(message.role.rawValue),
            "content": message.text.isEmpty && !calls.isEmpty ? .null : content(message),
            "reasoning_content": replaysReasoning ? .string(message.reasoning ?? "") : nil,
            "tool_calls": calls.isEmpty ? nil : .array(calls),
            "tool_call_id": message.toolCallID.map { .string(quirks.toolCallIDs.fitting($0)) },
        ])
    }

    /// Also Cohere's form. Only a message with a file is sent as parts, because some servers take nothing but a string.
    static func content(_ message: ChatMessage) -> JSONValue {
        guard message.parts.contains(where: { $0.text == nil }) else { return .string(message.text) }
        return .array(
            message.parts.map { part in
                switch part {
                case .text(let text): ["type": "text", "text": .string(text)]
                case .file(let file):
                    [
                        "type": "file",
                        "file": [
                            "filename": "document.pdf", "file_data": .string(FileSource.pdfPrefix + (file.pdf ?? "")),
                        ],
                    ]
                case .image(let image):
                    [
                        "type": "image_url",
                        "image_url": .fields(["url": .string(image.url), "detail": image.detail.map(JSONValue.string)]),
                    ]
                }
            })
    }

    /// Two more dialects write tools like this.
    static func tool(_ tool: ToolDefinition, isStrict: Bool? = nil) -> JSONValue {
        let function = JSONValue.fields([
            "name": .string(tool.name), "description": tool.description.isEmpty ? nil : .string(tool.description),
            "parameters": tool.parameters, "strict": isStrict.map(JSONValue.bool),
        ])
        return ["type": "function", "function": function]
    }

    private static func choice(_ choice: ToolChoice, _ quirks: ProviderQuirks) -> JSONValue? {
        switch choice {
        case .automatic: nil
        case .none: "none"
        case .required: .string(quirks.requiredToolChoice.rawValue)
        case .function(let name): ["type": "function", "function": ["name": .string(name)]]
        }
    }

    private static func format(_ format: ResponseFormat, _ quirks: ProviderQuirks) -> JSONValue? {
        switch format {
        case .text: nil
        case .jsonSchema(let name, let schema, let isStrict) where quirks.takesJSONSchema:
            [
                "type": "json_schema",
                "json_schema": ["name": .string(name), "strict": .bool(isStrict), "schema": schema],
            ]
        case .json, .jsonSchema: ["type": "json_object"]
        }
    }
}

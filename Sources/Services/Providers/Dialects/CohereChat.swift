import Egress
import JSON

/// Cohere's chat, version 2: `POST {base}/chat`.
enum CohereChat: WireDialect {
    static let framing = StreamFraming.events

    static func chatPath(model: String, isStream: Bool) -> String { "/chat" }
    static func embeddingsPath(model: String) -> String? { "/embed" }
    static func headers(_ key: ProviderKey?) -> [HTTPHeader] { bearer(key) }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let limit = chat.maximumOutputTokens ?? provider.maximumOutputTokens
        let takesSampling = provider.quirks.takesSampling
        return .fields([
            "model": .string(provider.model),
            "messages": .array(chat.instructed().messages.map(message)),
            "stream": .bool(isStream),
            "max_tokens": limit.map(JSONValue.whole),
            "temperature": takesSampling ? chat.temperature.map(JSONValue.number) : nil,
            "p": takesSampling ? chat.topP.map { .number(min(max($0, 0.01), 0.99)) } : nil,
            "stop_sequences": chat.stop.isEmpty ? nil : .array(chat.stop.map(JSONValue.string)),
            "seed": chat.seed.map(JSONValue.whole),
            "response_format": format(chat.format),
            "thinking": chat.effort.map(thinking),
            "tools": chat.tools.isEmpty ? nil : .array(chat.tools.map { OpenAIChat.tool($0) }),
            "tool_choice": chat.tools.isEmpty ? nil : choice(chat.toolChoice),
        ])
    }

    /// The vendor wants to know what for; texts to be found again are the commonest.
    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        .fields([
            "model": .string(model), "texts": .array(embeddings.inputs.map(JSONValue.string)),
            "input_type": "search_document", "embedding_types": ["float"],
            "output_dimension": embeddings.dimensions.map(JSONValue.whole),
        ])
    }

    private static func message(_ message: ChatMessage) -> JSONValue {
        let calls = message.toolCalls.map { call in
            JSONValue.object([
                "id": .string(SignedCallID(call.id).id), "type": "function",
                "function": ["name": .string(call.name), "arguments": .string(call.arguments)],
            ])
        }
        return .fields([
            "role": .string(message.role.rawValue),
            "content": message.text.isEmpty && !calls.isEmpty ? nil : OpenAIChat.content(message),
            "tool_plan": calls.isEmpty ? nil : message.reasoning.map(JSONValue.string),
            "tool_calls": calls.isEmpty ? nil : .array(calls),
            "tool_call_id": message.toolCallID.map { .string(SignedCallID($0).id) },
        ])
    }

    /// The vendor knows no choice of one function: some tool is the nearest.
    private static func choice(_ choice: ToolChoice) -> JSONValue? {
        switch choice {
        case .automatic: nil
        case .none: "NONE"
        case .required, .function: "REQUIRED"
        }
    }

    private static func thinking(_ effort: ReasoningEffort) -> JSONValue {
        effort == .off ? ["type": "disabled"] : ["type": "enabled", "token_budget": .whole(effort.budgetTokens)]
    }

    private static func format(_ format: ResponseFormat) -> JSONValue? {
        switch format {
        case .text: nil
        case .json: ["type": "json_object"]
        case .jsonSchema(_, let schema, _): ["type": "json_object", "json_schema": schema]
        }
    }
}

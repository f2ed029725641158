import Egress
import JSON

/// Gemini's `POST {base}/models/{model}:generateContent`, and `:streamGenerateContent?alt=sse`.
///
/// Schemas go into the fields that take JSON Schema as it is, not into those for the vendor's own subset.
enum GeminiContent: WireDialect {
    static let framing = StreamFraming.events

    static func chatPath(model: String, isStream: Bool) -> String {
        "/models/\(model):" + (isStream ? "streamGenerateContent?alt=sse" : "generateContent")
    }

    static func embeddingsPath(model: String) -> String? { "/models/\(model):batchEmbedContents" }

    static func headers(_ key: ProviderKey?) -> [HTTPHeader] {
        key.map { [HTTPHeader("x-goog-api-key", secret: $0.secret)] } ?? []
    }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let names = chat.messages.toolNames
        // Vertex pairs calls and results by their order, and has rejected their IDs as unknown fields.
        let conversation = Turns(chat.messages) { parts($0, names, withIDs: provider.platform != .vertex) }
        let contents = conversation.turns.map { turn in
            JSONValue.object(["role": turn.role == .model ? "model" : "user", "parts": .array(turn.parts)])
        }
        let configuration = generation(chat, provider)
        return .fields([
            "contents": .array(contents),
            "systemInstruction": conversation.system.map { ["parts": [["text": .string($0)]]] },
            "generationConfig": configuration == .object([:]) ? nil : configuration,
            "tools": chat.tools.isEmpty ? nil : [["functionDeclarations": .array(chat.tools.map(tool))]],
            "toolConfig": chat.tools.isEmpty ? nil : choice(chat.toolChoice),
        ])
    }

    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        let requests = embeddings.inputs.map { input in
            JSONValue.fields([
                "model": .string("models/\(model)"), "content": ["parts": [["text": .string(input)]]],
                "outputDimensionality": embeddings.dimensions.map(JSONValue.whole),
            ])
        }
        return ["requests": .array(requests)]
    }

    private static func generation(_ chat: ChatRequest, _ provider: ProviderConfiguration) -> JSONValue {
        let schema: JSONValue? =
            switch chat.format {
            case .text, .json: nil
            case .jsonSchema(_, let schema, _): schema
            }
        let takesSampling = provider.quirks.takesSampling
        return .fields([
            "maxOutputTokens": (chat.maximumOutputTokens ?? provider.maximumOutputTokens).map(JSONValue.whole),
            "temperature": takesSampling ? chat.temperature.map(JSONValue.number) : nil,
            "topP": takesSampling ? chat.topP.map(JSONValue.number) : nil,
            "stopSequences": chat.stop.isEmpty ? nil : .array(chat.stop.map(JSONValue.string)),
            "seed": chat.seed.map(JSONValue.whole),
            "responseMimeType": chat.format == .text ? nil : "application/json",
            "responseJsonSchema": schema,
            "thinkingConfig": thinking(chat.effort, provider.quirks),
        ])
    }

    private static func thinking(_ effort: ReasoningEffort?, _ quirks: ProviderQuirks) -> JSONValue? {
        guard let effort else { return nil }
        if quirks.needsThinkingBudget { return ["thinkingBudget": .whole(effort.budgetTokens)] }
        let level: ReasoningEffort = effort == .off || effort == .minimal ? .minimal : effort.common
        return ["thinkingLevel": .string(level.rawValue)]
    }

    private static func parts(_ message: ChatMessage, _ names: [String: String], withIDs: Bool) -> [JSONValue] {
        if message.role == .tool {
            let id = message.toolCallID ?? ""
            let value = JSONValue.read(Array(message.text.utf8))
            // Must be an object. The vendor would read a member named $ref as a reference to another part.
            let response: JSONValue =
                if let value, case .object = value, !message.text.contains("$ref") { value } else {
                    ["result": .string(message.text)]
                }
            let result = JSONValue.fields([
                "id": withIDs ? .string(SignedCallID(id).id) : nil, "name": .string(names[id] ?? id),
                "response": response,
            ])
            return [["functionResponse": result]]
        }
        let content = message.parts.compactMap { part -> JSONValue? in
            switch part {
            case .text(let text): text.isEmpty ? nil : ["text": .string(text)]
            case .file(let file): file.pdf.map { ["inlineData": ["mimeType": "application/pdf", "data": .string($0)]] }
            case .image(let image):
                image.inline.map { ["inlineData": ["mimeType": .string($0.mediaType), "data": .string($0.base64)]] }
            }
        }
        return content + message.toolCalls.enumerated().map { functionCall($1, isFirst: $0 == 0, withID: withIDs) }
    }

    /// The first call of a turn must carry a signature of the thoughts that led to it. A conversation that may have been
    /// led by another provider has none; this is the word that the vendor takes in its place.
    private static func functionCall(_ call: ToolCall, isFirst: Bool, withID: Bool) -> JSONValue {
        let signed = SignedCallID(call.id)
        let function = JSONValue.fields([
            "id": withID ? .string(signed.id) : nil, "name": .string(call.name), "args": call.argumentObject,
        ])
        return .fields([
            "functionCall": function,
            "thoughtSignature": signed.signature.map(JSONValue.string)
                ?? (isFirst ? "skip_thought_signature_validator" : nil),
        ])
    }

    private static func tool(_ tool: ToolDefinition) -> JSONValue {
        .fields([
            "name": .string(tool.name), "description": tool.description.isEmpty ? nil : .string(tool.description),
            "parametersJsonSchema": tool.parameters,
        ])
    }

    private static func choice(_ choice: ToolChoice) -> JSONValue? {
        switch choice {
        case .automatic: nil
        case .none: ["functionCallingConfig": ["mode": "NONE"]]
        case .required: ["functionCallingConfig": ["mode": "ANY"]]
        case .function(let name):
            ["functionCallingConfig": ["mode": "ANY", "allowedFunctionNames": [.string(name)]]]
        }
    }
}

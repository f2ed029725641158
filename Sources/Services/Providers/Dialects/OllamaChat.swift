import Egress
import JSON

/// Ollama's own chat: `POST {base}/api/chat`.
///
/// It streams unless told not to; limits and temperature stand under `options`; a schema is given as `format` itself.
/// It knows no choice among tools: for `none` they are left out, else the model decides.
enum OllamaChat: WireDialect {
    static let framing = StreamFraming.lines

    static func chatPath(model: String, isStream: Bool) -> String { "/api/chat" }
    static func embeddingsPath(model: String) -> String? { "/api/embed" }
    static func headers(_ key: ProviderKey?) -> [HTTPHeader] { bearer(key) }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let names = chat.messages.toolNames
        let options = options(chat, provider)
        return .fields([
            "model": .string(provider.model),
            "messages": .array(chat.instructed().messages.map { message($0, names) }),
            "stream": .bool(isStream),
            "format": format(chat.format),
            "think": think(chat.effort, model: provider.model),
            "options": options == .object([:]) ? nil : options,
            "tools": chat.tools.isEmpty || chat.toolChoice == .none
                ? nil : .array(chat.tools.map { OpenAIChat.tool($0) }),
        ])
    }

    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        .fields([
            "model": .string(model), "input": .array(embeddings.inputs.map(JSONValue.string)),
            "dimensions": embeddings.dimensions.map(JSONValue.whole),
        ])
    }

    /// Without `num_ctx` the server cuts a long conversation to its own default and says nothing.
    private static func options(_ chat: ChatRequest, _ provider: ProviderConfiguration) -> JSONValue {
        let takesSampling = provider.quirks.takesSampling
        return .fields([
            "num_ctx": provider.contextTokens.map(JSONValue.whole),
            "num_predict": (chat.maximumOutputTokens ?? provider.maximumOutputTokens).map(JSONValue.whole),
            "temperature": takesSampling ? chat.temperature.map(JSONValue.number) : nil,
            "top_p": takesSampling ? chat.topP.map(JSONValue.number) : nil,
            "stop": chat.stop.isEmpty ? nil : .array(chat.stop.map(JSONValue.string)),
            "seed": chat.seed.map(JSONValue.whole),
        ])
    }

    private static func message(_ message: ChatMessage, _ names: [String: String]) -> JSONValue {
        let calls = message.toolCalls.map { call in
            JSONValue.object(["function": ["name": .string(call.name), "arguments": call.argumentObject]])
        }
        let images = message.parts.compactMap { $0.image?.inline.map { JSONValue.string($0.base64) } }
        return .fields([
            "role": .string(message.role.rawValue), "content": .string(message.text),
            "images": images.isEmpty ? nil : .array(images),
            "thinking": calls.isEmpty ? nil : message.reasoning.map(JSONValue.string),
            "tool_calls": calls.isEmpty ? nil : .array(calls),
            "tool_name": message.toolCallID.flatMap { names[$0] }.map(JSONValue.string),
        ])
    }

    /// gpt-oss takes only a level, and other models only a switch.
    private static func think(_ effort: ReasoningEffort?, model: String) -> JSONValue? {
        guard let effort else { return nil }
        return model.contains("gpt-oss") ? .string(effort.common.rawValue) : .bool(effort != .off)
    }

    private static func format(_ format: ResponseFormat) -> JSONValue? {
        switch format {
        case .text: nil
        case .json: "json"
        case .jsonSchema(_, let schema, _): schema
        }
    }
}

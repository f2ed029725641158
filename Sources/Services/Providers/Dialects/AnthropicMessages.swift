import Egress
import JSON

/// Anthropic's messages: `POST {base}/messages`.
///
/// A schema goes under `output_config.format`, the vendor's own way to structured answers; for JSON without a schema
/// there is none, so it is asked for in words. Temperatures end at 1.
enum AnthropicMessages: WireDialect {
    static let framing = StreamFraming.events
    /// The vendor caches no shorter prefix.
    private static let cacheableBytes = 2_048

    static func chatPath(model: String, isStream: Bool) -> String { "/messages" }
    static func embeddingsPath(model: String) -> String? { nil }

    static func headers(_ key: ProviderKey?) -> [HTTPHeader] {
        let version = HTTPHeader("anthropic-version", "2023-06-01")
        return key.map { [HTTPHeader("x-api-key", secret: $0.secret), version] } ?? [version]
    }

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue {
        let conversation = Turns(chat.instructed(takesAnyJSON: false).messages, parts: parts)
        let caches = provider.quirks.cachesPrompts && !chat.isMinimal
        var turns = conversation.turns
        // A write costs more than plain input, so it pays only if the conversation is likely to continue.
        if caches, !chat.tools.isEmpty || turns.count > 1, let last = turns.last?.parts.last {
            turns[turns.count - 1].parts.removeLast()
            turns[turns.count - 1].parts.append(cached(last))
        }
        let system = conversation.system.map { text -> JSONValue in
            caches && text.utf8.count >= cacheableBytes
                ? [cached(["type": "text", "text": .string(text)])] : .string(text)
        }
        let messages = turns.map { turn in
            JSONValue.object([
                "role": turn.role == .model ? "assistant" : "user", "content": .array(turn.parts),
            ])
        }
        let takesSampling = provider.quirks.takesSampling
        let reasoning = ClaudeThinking(chat, quirks: provider.quirks)
        let output = JSONValue.fields(["format": format(chat.format), "effort": reasoning.effort])
        let outputConfiguration: JSONValue? = output == .object([:]) ? nil : output
        return JSONValue.fields([
            "model": .string(provider.model),
            "max_tokens": (chat.maximumOutputTokens ?? provider.defaultOutputTokens).map(JSONValue.whole),
            "system": system,
            "messages": .array(messages),
            "stream": .bool(isStream),
            "temperature": takesSampling ? chat.temperature.map { .number(min($0, 1)) } : nil,
            // Refused beside a temperature.
            "top_p": takesSampling && chat.temperature == nil ? chat.topP.map(JSONValue.number) : nil,
            "stop_sequences": chat.stop.isEmpty ? nil : .array(chat.stop.map(JSONValue.string)),
            "thinking": reasoning.thinking,
            "output_config": outputConfiguration,
            "tools": chat.tools.isEmpty ? nil : .array(chat.tools.map(tool)),
            "tool_choice": chat.tools.isEmpty ? nil : choice(chat.toolChoice),
        ]).adding(chat.extras)
    }

    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue {
        preconditionFailure("no settings with an embedding model are valid for this dialect")
    }

    private static func cached(_ block: JSONValue) -> JSONValue {
        guard case .object(let object) = block else { return block }
        return .object(
            JSONObject(object.members + [JSONObject.Member(name: "cache_control", value: ["type": "ephemeral"])]))
    }

    private static func parts(_ message: ChatMessage) -> [JSONValue] {
        if message.role == .tool {
            let id = ToolCallIDForm.token.fitting(message.toolCallID ?? "")
            return [["type": "tool_result", "tool_use_id": .string(id), "content": .string(message.text)]]
        }
        return message.parts.compactMap(block)
            + message.toolCalls.map { call in
                [
                    "type": "tool_use", "id": .string(ToolCallIDForm.token.fitting(call.id)),
                    "name": .string(call.name), "input": call.argumentObject,
                ]
            }
    }

    /// The vendor rejects blank text.
    private static func block(_ part: ContentPart) -> JSONValue? {
        switch part {
        case .text(let text): return text.isBlank ? nil : ["type": "text", "text": .string(text)]
        case .file(let file):
            return file.pdf.map {
                [
                    "type": "document",
                    "source": ["type": "base64", "media_type": "application/pdf", "data": .string($0)],
                ]
            }
        case .image(let image):
            let source: JSONValue? = image.inline.map {
                ["type": "base64", "media_type": .string($0.mediaType), "data": .string($0.base64)]
            }
            return ["type": "image", "source": source ?? ["type": "url", "url": .string(image.url)]]
        }
    }

    private static func tool(_ tool: ToolDefinition) -> JSONValue {
        .fields([
            "name": .string(tool.name), "description": tool.description.isEmpty ? nil : .string(tool.description),
            "input_schema": tool.parameters,
        ])
    }

    private static func choice(_ choice: ToolChoice) -> JSONValue? {
        switch choice {
        case .automatic: nil
        case .none: ["type": "none"]
        case .required: ["type": "any"]
        case .function(let name): ["type": "tool", "name": .string(name)]
        }
    }

    private static func format(_ format: ResponseFormat) -> JSONValue? {
        switch format {
        case .text, .json: nil
        case .jsonSchema(_, let schema, _): ["type": "json_schema", "schema": schema]
        }
    }
}

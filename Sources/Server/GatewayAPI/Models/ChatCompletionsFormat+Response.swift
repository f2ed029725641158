import JSON
import Providers

extension ChatCompletionsFormat {
    func response(_ completion: ChatCompletion, _ identity: ResponseIdentity) -> [UInt8] {
        JSONWriter.document(capacity: completion.text.utf8.count + 512) { json in
            json.object { json in
                Self.head("chat.completion", completion.model, identity, &json)
                json.name("choices")
                json.array { json in
                    json.object { json in
                        json.field("index", 0)
                        json.field("message", object: { Self.message(completion, &$0) })
                        json.field("finish_reason", Self.word(for: completion.finish))
                    }
                }
                if let usage = completion.usage { Self.usage(usage, &json) }
            }
        }
    }

    static func head(_ object: String, _ model: String, _ identity: ResponseIdentity, _ json: inout JSONWriter) {
        json.field("id", "chatcmpl-\(identity.id)")
        json.field("object", object)
        json.field("created", identity.created)
        json.field("model", model)
    }

    private static func message(_ completion: ChatCompletion, _ json: inout JSONWriter) {
        json.field("role", "assistant")
        let isSilent = completion.text.isEmpty && completion.hasContent
        json.field("content", isSilent ? nil : completion.text)
        if let refusal = completion.refusal { json.field("refusal", refusal) }
        if let reasoning = completion.reasoning { json.field("reasoning_content", reasoning) }
        guard !completion.toolCalls.isEmpty else { return }
        json.name("tool_calls")
        json.array(of: completion.toolCalls) { json, call in
            json.object { toolCall(id: call.id, name: call.name, arguments: call.arguments, &$0) }
        }
    }

    static func toolCall(id: String?, name: String?, arguments: String, _ json: inout JSONWriter) {
        if let id {
            json.field("id", id)
            json.field("type", "function")
        }
        json.field(
            "function",
            object: { json in
                if let name { json.field("name", name) }
                json.field("arguments", arguments)
            })
    }

    static func usage(_ usage: TokenUsage, _ json: inout JSONWriter) {
        json.field(
            "usage",
            object: { json in
                json.field("prompt_tokens", usage.input)
                json.field("completion_tokens", usage.output)
                json.field("total_tokens", (usage + TokenUsage(input: usage.output, output: 0)).input)
                if usage.cachedInput != nil || usage.cacheWrite != nil {
                    json.field(
                        "prompt_tokens_details",
                        object: { json in
                            json.field("cached_tokens", usage.cachedInput ?? 0)
                            if let written = usage.cacheWrite { json.field("cache_write_tokens", written) }
                        })
                }
                if let reasoning = usage.reasoning {
                    json.field("completion_tokens_details", object: { $0.field("reasoning_tokens", reasoning) })
                }
            })
    }

    static func word(for reason: FinishReason) -> String {
        switch reason {
        case .stop, .other: "stop"
        case .length: "length"
        case .contentFilter: "content_filter"
        case .toolCalls: "tool_calls"
        }
    }
}

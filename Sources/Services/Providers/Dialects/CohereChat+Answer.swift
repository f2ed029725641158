import JSON

extension CohereChat {
    static func completion(_ answer: JSONValue) -> ChatCompletion? {
        guard let message = answer["message"], case .object = message else { return nil }
        let blocks = message["content"]?.arrayValue ?? []
        let thoughts = ([message["tool_plan"]?.stringValue] + blocks.map { $0["thinking"]?.stringValue }).compactMap {
            $0
        }.joined()
        let calls = (message["tool_calls"]?.arrayValue ?? []).map { call in
            ToolCall(
                id: call["id"]?.stringValue ?? "", name: call["function"]?["name"]?.stringValue ?? "",
                arguments: call["function"]?["arguments"]?.asArguments ?? "")
        }
        return ChatCompletion(
            text: message["content"]?.stringValue ?? blocks.compactMap { $0["text"]?.stringValue }.joined(),
            reasoning: thoughts.isEmpty ? nil : thoughts, toolCalls: calls, model: answer["model"]?.stringValue ?? "",
            finish: answer["finish_reason"]?.stringValue.map(finish) ?? .missing, usage: usage(answer["usage"]))
    }

    static func embeddings(_ answer: JSONValue) -> Embeddings? {
        guard let rows = answer["embeddings"]?["float"]?.arrayValue else { return nil }
        let vectors = rows.compactMap(\.vector)
        guard vectors.count == rows.count else { return nil }
        return Embeddings(vectors: vectors, model: "", usage: usage(answer["meta"]))
    }

    static func stream() -> any WireStream { CohereStream() }

    fileprivate static func finish(_ reason: String) -> FinishReason {
        switch reason {
        case "COMPLETE", "STOP_SEQUENCE": .stop
        case "MAX_TOKENS": .length
        case "ERROR_TOXIC": .contentFilter
        case "TOOL_CALL": .toolCalls
        default: .other(reason)
        }
    }

    /// `tokens` and `cached_tokens` include the vendor's own prompt template, which is not billed.
    static func usage(_ counts: JSONValue?) -> TokenUsage? {
        guard let tokens = counts?["billed_units"] ?? counts?["tokens"], case .object = tokens else { return nil }
        return TokenUsage(
            input: tokens["input_tokens"]?.integer ?? 0, output: tokens["output_tokens"]?.integer ?? 0,
            cachedInput: counts?["billed_units"] == nil ? counts?["cached_tokens"]?.integer : nil,
            reasoning: counts?["tokens"]?["reasoning_tokens"]?.integer)
    }
}

/// The stream: typed events, of which `message-end` carries the reason and the counts.
private struct CohereStream: WireStream {
    private var calls = ToolCallNumbers()
    private(set) var isComplete = false
    var hasFinished: Bool { isComplete }

    mutating func receive(_ event: JSONValue) -> [ChatEvent] {
        let message = event["delta"]?["message"]
        switch event["type"]?.stringValue {
        case "content-start", "content-delta":
            let content = message?["content"]
            if let text = content?["text"]?.stringValue, !text.isEmpty { return [.text(text)] }
            if let thought = content?["thinking"]?.stringValue, !thought.isEmpty { return [.reasoning(thought)] }
            return []
        case "tool-plan-delta": return message?["tool_plan"]?.stringValue.map { [.reasoning($0)] } ?? []
        case "tool-call-start", "tool-call-delta":
            guard let call = message?["tool_calls"] else { return [] }
            let id = call["id"]?.stringValue
            return [
                .toolCall(
                    index: calls.number(index: event["index"]?.integer, id: id), id: id,
                    name: call["function"]?["name"]?.stringValue,
                    arguments: call["function"]?["arguments"]?.asArguments ?? "")
            ]
        case "message-end":
            isComplete = true
            let reason = event["delta"]?["finish_reason"]?.stringValue.map(CohereChat.finish) ?? .missing
            return [.finish(reason)] + (CohereChat.usage(event["delta"]?["usage"]).map { [.usage($0)] } ?? [])
        default: return []
        }
    }
}

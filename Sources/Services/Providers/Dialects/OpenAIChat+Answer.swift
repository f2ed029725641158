import JSON

/// Taken from what the dialect's many servers make of it: content as text or as parts; usage at the top, in the choice
/// or under `x_groq`; reasoning under `reasoning_content`, `reasoning` or among the parts.
extension OpenAIChat {
    static func completion(_ answer: JSONValue) -> ChatCompletion? {
        guard let choice = answer["choices"]?[0], let message = message(in: choice), case .object = message else {
            return nil
        }
        let calls = (message["tool_calls"]?.arrayValue ?? []).map { call in
            ToolCall(
                id: call["id"]?.stringValue ?? "", name: call["function"]?["name"]?.stringValue ?? "",
                arguments: call["function"]?["arguments"]?.asArguments ?? "")
        }
        var completion = ChatCompletion(
            text: text(message) ?? "", reasoning: reasoning(message), toolCalls: calls,
            model: answer["model"]?.stringValue ?? "",
            finish: choice["finish_reason"]?.stringValue.map(finish) ?? .missing,
            usage: usage(in: answer))
        completion.refusal = refusal(message)
        return completion
    }

    /// A choice of the legacy Completions API has only a text.
    fileprivate static func message(in choice: JSONValue) -> JSONValue? {
        if let message = choice["message"] { return message }
        guard let text = choice["text"] else { return nil }
        return ["content": text]
    }

    static func refusal(_ message: JSONValue) -> String? {
        message["refusal"]?.stringValue.flatMap { $0.isEmpty ? nil : $0 }
    }

    static func embeddings(_ answer: JSONValue) -> Embeddings? {
        guard let data = answer["data"]?.arrayValue else { return nil }
        let ordered = data.enumerated().sorted {
            ($0.element["index"]?.integer ?? $0.offset) < ($1.element["index"]?.integer ?? $1.offset)
        }
        let vectors = ordered.compactMap { $0.element["embedding"]?.vector }
        guard vectors.count == data.count else { return nil }
        return Embeddings(vectors: vectors, model: answer["model"]?.stringValue ?? "", usage: usage(in: answer))
    }

    /// Of a message or of what a stream adds to one.
    static func text(_ message: JSONValue) -> String? {
        if let text = message["content"]?.stringValue { return text }
        return message["content"]?.arrayValue?.compactMap { $0["text"]?.stringValue }.joined()
    }

    static func reasoning(_ message: JSONValue) -> String? {
        if let text = message["reasoning_content"]?.stringValue ?? message["reasoning"]?.stringValue {
            return text.isEmpty ? nil : text
        }
        let thoughts = message["content"]?.arrayValue?.compactMap { $0["thinking"]?.arrayValue }.joined()
        return thoughts.flatMap { $0.isEmpty ? nil : $0.compactMap { $0["text"]?.stringValue }.joined() }
    }

    static func finish(_ reason: String) -> FinishReason {
        switch reason.lowercased() {
        case "stop", "eos", "eos_token", "end", "end_turn", "stop_sequence", "complete", "completed": .stop
        case "": .missing
        case "length", "model_length", "max_tokens", "model_context_window_exceeded": .length
        case "content_filter", "sensitive", "safety", "refusal", "content_filtered", "guardrail_intervened":
            .contentFilter
        case "tool_calls", "tool_call", "tool_use", "function_call": .toolCalls
        default: .other(reason)
        }
    }

    static func usage(in answer: JSONValue) -> TokenUsage? {
        let places = [answer["usage"], answer["choices"]?[0]?["usage"], answer["x_groq"]?["usage"]]
        guard let counts = places.lazy.compactMap({ $0 }).first(where: { $0 != .null }) else { return nil }
        let input = counts["prompt_tokens"]?.integer
        let output = counts["completion_tokens"]?.integer
        guard input != nil || output != nil || counts["total_tokens"] != nil else { return nil }
        let inputDetails = counts["prompt_tokens_details"]
        let outputDetails = counts["completion_tokens_details"]
        let otherCached = counts["prompt_cache_hit_tokens"] ?? counts["cached_tokens"]
        let written = inputDetails?["cache_write_tokens"] ?? counts["cache_creation_input_tokens"]
        var usage = TokenUsage(
            input: input ?? 0, output: output ?? 0,
            cachedInput: inputDetails?["cached_tokens"]?.integer ?? otherCached?.integer,
            reasoning: outputDetails?["reasoning_tokens"]?.integer ?? counts["reasoning_tokens"]?.integer,
            cacheWrite: written?.positiveCount, audioInput: inputDetails?["audio_tokens"]?.integer,
            audioOutput: outputDetails?["audio_tokens"]?.integer,
            tier: ServiceTier(answer["service_tier"]?.stringValue))
        // Some count reasoning beside the output instead of in it; their total tells.
        if let total = counts["total_tokens"]?.integer, input != nil, output != nil, total > usage.input &+ usage.output
        {
            let rest = TokenUsage(input: 0, output: total &- usage.input &- usage.output).output
            // Others count cached input beside the input.
            let isCache = rest == (usage.cachedInput ?? 0) + (usage.cacheWrite ?? 0) || rest == usage.cacheWrite
            if rest == usage.reasoning || usage.reasoning ?? 0 == 0 && !isCache {
                usage.output = (usage + TokenUsage(input: 0, output: rest)).output
                usage.reasoning = rest
            }
        }
        return usage
    }
}

/// The stream of OpenAI's dialect: `chat.completion.chunk` messages, then `[DONE]`, which not all send.
struct OpenAIChatStream: WireStream {
    private var calls = ToolCallNumbers()
    private(set) var hasFinished = false
    private(set) var tier: ServiceTier?
    /// Counts may follow the reason; only `[DONE]` says that nothing does.
    let isComplete = false

    mutating func receive(_ message: JSONValue) -> [ChatEvent] {
        var events: [ChatEvent] = []
        if let model = message["model"]?.stringValue { events.append(.model(model)) }
        if let name = message["service_tier"]?.stringValue { tier = ServiceTier(name) }
        if let choice = message["choices"]?[0] {
            if let delta = choice["delta"] ?? OpenAIChat.message(in: choice) { add(delta, to: &events) }
            if let reason = choice["finish_reason"]?.stringValue, !reason.isEmpty {
                hasFinished = true
                events.append(.finish(OpenAIChat.finish(reason)))
            }
        }
        if let usage = OpenAIChat.usage(in: message) { events.append(.usage(usage)) }
        return events
    }

    private mutating func add(_ delta: JSONValue, to events: inout [ChatEvent]) {
        if let thought = OpenAIChat.reasoning(delta) { events.append(.reasoning(thought)) }
        if let text = OpenAIChat.text(delta), !text.isEmpty { events.append(.text(text)) }
        if let refusal = OpenAIChat.refusal(delta) { events.append(.refusal(refusal)) }
        for call in delta["tool_calls"]?.arrayValue ?? [] {
            let id = call["id"]?.stringValue
            events.append(
                .toolCall(
                    index: calls.number(index: call["index"]?.integer, id: id), id: id,
                    name: call["function"]?["name"]?.stringValue,
                    arguments: call["function"]?["arguments"]?.asArguments ?? ""))
        }
    }
}

extension OpenAIChat {
    static func stream() -> any WireStream { OpenAIChatStream() }
}

import JSON

extension AnthropicMessages {
    static func completion(_ answer: JSONValue) -> ChatCompletion? {
        guard let blocks = answer["content"]?.arrayValue else { return nil }
        let thoughts = blocks.compactMap { $0["thinking"]?.stringValue }.joined()
        let calls = blocks.filter { $0["type"] == "tool_use" }.map { block in
            ToolCall(
                id: block["id"]?.stringValue ?? "", name: block["name"]?.stringValue ?? "",
                arguments: block["input"]?.asArguments ?? "{}")
        }
        var completion = ChatCompletion(
            text: blocks.compactMap { $0["text"]?.stringValue }.joined(), reasoning: thoughts.isEmpty ? nil : thoughts,
            toolCalls: calls, model: answer["model"]?.stringValue ?? "",
            finish: answer["stop_reason"]?.stringValue.map(finish) ?? .missing,
            usage: answer["usage"].flatMap { usage($0) })
        if completion.finish == .missing, isBlockedByGuardrail(answer) { completion.finish = .contentFilter }
        if completion.finish == .contentFilter, !completion.hasContent { completion.refusal = refusal }
        return completion
    }

    /// A response that a Bedrock guardrail has replaced may have no stop reason.
    fileprivate static func isBlockedByGuardrail(_ message: JSONValue) -> Bool {
        message["amazon-bedrock-guardrailAction"] == "INTERVENED"
    }

    /// The vendor sends no text with a refusal.
    fileprivate static let refusal: String = "The model declined to respond."

    static func embeddings(_ answer: JSONValue) -> Embeddings? { nil }
    static func stream() -> any WireStream { AnthropicStream() }

    fileprivate static func finish(_ reason: String) -> FinishReason {
        switch reason {
        case "end_turn", "stop_sequence": .stop
        case "max_tokens", "model_context_window_exceeded": .length
        case "tool_use": .toolCalls
        case "refusal", "guardrail_intervened": .contentFilter
        default: .other(reason)
        }
    }

    /// Tokens written to or read from the cache are counted beside the input, not in it. Counts that a later message of
    /// a stream leaves out are those that came before.
    static func usage(_ counts: JSONValue, after earlier: TokenUsage? = nil) -> TokenUsage? {
        guard let output = counts["output_tokens"]?.integer else { return earlier }
        let earlierCached: Int = (earlier?.cachedInput ?? 0) + (earlier?.cacheWrite ?? 0)
        let earlierInput: Int = (earlier?.input ?? 0) - earlierCached
        var usage = TokenUsage(
            input: counts["input_tokens"]?.integer ?? earlierInput, output: output,
            cachedInput: counts["cache_read_input_tokens"]?.integer ?? earlier?.cachedInput,
            reasoning: counts["output_tokens_details"]?["thinking_tokens"]?.integer ?? earlier?.reasoning,
            cacheWrite: counts["cache_creation_input_tokens"]?.positiveCount ?? earlier?.cacheWrite,
            longCacheWrite: counts["cache_creation"]?["ephemeral_1h_input_tokens"]?.positiveCount
                ?? earlier?.longCacheWrite)
        let tier = ServiceTier(counts["speed"]?.stringValue) ?? ServiceTier(counts["service_tier"]?.stringValue)
        usage.tier = tier ?? earlier?.tier
        usage.isUSInference = counts["inference_geo"]?.stringValue == "us" || earlier?.isUSInference == true
        usage.input += (usage.cachedInput ?? 0) + (usage.cacheWrite ?? 0)
        // A compaction is billed, but is not part of the counts above.
        let compactions = counts["iterations"]?.arrayValue?.filter { $0["type"] == "compaction" } ?? []
        return compactions.compactMap { Self.usage($0) }.reduce(usage, +)
    }
}

/// The stream: `message_start`, for each block `content_block_start`, `_delta` and `_stop`, then `message_delta` with the
/// reason and the counts, `message_stop`.
private struct AnthropicStream: WireStream {
    private var calls = ToolCallNumbers()
    private var usage: TokenUsage?
    private(set) var hasFinished = false
    private(set) var isComplete = false
    private var hasContent = false
    private(set) var hasHiddenOutput = false
    private(set) var encryptedBytes = 0
    /// Whether the open block calls a tool that the vendor runs itself.
    private var isVendorCall = false

    mutating func receive(_ message: JSONValue) -> [ChatEvent] {
        var events = events(in: message)
        hasContent = hasContent || events.contains(where: \.isContent)
        if !hasFinished, AnthropicMessages.isBlockedByGuardrail(message) {
            hasFinished = true
            if isComplete, !hasContent { events.append(.refusal(AnthropicMessages.refusal)) }
            events.append(.finish(.contentFilter))
        }
        return events
    }

    private mutating func events(in message: JSONValue) -> [ChatEvent] {
        switch message["type"]?.stringValue {
        case "message_start":
            let start = message["message"]
            return [start?["model"]?.stringValue.map(ChatEvent.model), counted(start?["usage"])].compactMap { $0 }
        case "content_block_start": return started(message["content_block"], at: message["index"]?.integer)
        case "content_block_delta": return added(message["delta"], at: message["index"]?.integer)
        case "message_delta":
            let reason = message["delta"]?["stop_reason"]?.stringValue.map(AnthropicMessages.finish)
            if reason != nil { hasFinished = true }
            let refusal: ChatEvent? =
                reason == .contentFilter && !hasContent ? .refusal(AnthropicMessages.refusal) : nil
            return [refusal, reason.map(ChatEvent.finish), counted(message["usage"])].compactMap { $0 }
        case "message_stop":
            isComplete = true
            return []
        default: return []
        }
    }

    private mutating func counted(_ counts: JSONValue?) -> ChatEvent? {
        guard let counts, let now = AnthropicMessages.usage(counts, after: usage) else { return nil }
        usage = now
        return .usage(now)
    }

    private mutating func started(_ block: JSONValue?, at index: Int?) -> [ChatEvent] {
        guard let block else { return [] }
        if block["type"] != "text" { hasHiddenOutput = true }
        if block["type"] == "redacted_thinking" { encryptedBytes += block["data"]?.stringValue?.utf8.count ?? 0 }
        isVendorCall = block["type"]?.stringValue?.hasSuffix("_tool_use") == true
        if block["type"] == "tool_use" {
            let id = block["id"]?.stringValue
            return [
                .toolCall(
                    index: calls.number(index: index, id: id), id: id, name: block["name"]?.stringValue, arguments: "")
            ]
        }
        return block["text"]?.stringValue.flatMap { $0.isEmpty ? nil : [.text($0)] } ?? []
    }

    private mutating func added(_ delta: JSONValue?, at index: Int?) -> [ChatEvent] {
        if let text = delta?["text"]?.stringValue { return [.text(text)] }
        if let thought = delta?["thinking"]?.stringValue { return [.reasoning(thought)] }
        // The signature holds all of the reasoning, of which the text is at most a summary.
        encryptedBytes += delta?["signature"]?.stringValue?.utf8.count ?? 0
        if let json = delta?["partial_json"]?.stringValue, !json.isEmpty, !isVendorCall {
            return [.toolCall(index: calls.number(index: index, id: nil), id: nil, name: nil, arguments: json)]
        }
        return []
    }
}

import JSON

extension OpenAIResponses {
    static func completion(_ response: JSONValue) -> ChatCompletion? {
        guard response["output"]?.arrayValue != nil else { return nil }
        var stream = ResponsesStream()
        var completion = ChatCompletion()
        let status = response["object"] == "response.compaction" ? "completed" : response["status"]?.stringValue
        for event in stream.finish(response, status: status) { completion.append(event) }
        return completion
    }

    static func embeddings(_ response: JSONValue) -> Embeddings? { OpenAIChat.embeddings(response) }

    static func stream() -> any WireStream { ResponsesStream() }
}

/// Each output item is announced, grows by deltas, and is repeated whole. The last event repeats the whole response.
private struct ResponsesStream: WireStream {
    private var calls = ToolCallNumbers()
    private var announcedCalls: Set<Int> = []
    /// The items whose content has been reported. Some servers send an item only whole.
    private var reportedItems: Set<Int> = []
    private var closedItems = 0
    /// The reasoning item that the next tool call carries in its ID.
    private var reasoning: JSONValue?
    private(set) var hasFinished = false
    private(set) var hasHiddenOutput = false
    private(set) var encryptedBytes = 0
    private(set) var tier: ServiceTier?
    let splitsFailures = true

    var isComplete: Bool { hasFinished }

    mutating func receive(_ message: JSONValue) -> [ChatEvent] {
        let index = message["output_index"]?.integer ?? closedItems
        let item = message["item"] ?? .null
        let response = message["response"] ?? .null
        let delta = message["delta"]?.stringValue ?? ""
        let event: ChatEvent
        switch message["type"]?.stringValue {
        case "response.created":
            tier = ServiceTier(response["service_tier"]?.stringValue)
            return [.model(response["model"]?.stringValue ?? "")]
        case "response.output_item.added":
            if item["type"] != "message" { hasHiddenOutput = true }
            return announce(item, at: index)
        case "response.output_item.done":
            closedItems += 1
            return close(item, at: index)
        case "response.completed": return finish(response, status: response["status"]?.stringValue ?? "completed")
        case "response.incomplete": return finish(response, status: "incomplete")
        case "response.failed": return finish(response, status: "failed")
        case "response.output_text.delta": event = .text(delta)
        case "response.refusal.delta": event = .refusal(delta)
        case "response.reasoning_summary_text.delta", "response.reasoning_text.delta": event = .reasoning(delta)
        case "response.function_call_arguments.delta", "response.custom_tool_call_input.delta":
            event = .toolCall(index: calls.number(index: index, id: nil), id: nil, name: nil, arguments: delta)
        default: return []
        }
        guard !delta.isEmpty else { return [] }
        reportedItems.insert(index)
        return [event]
    }

    mutating func finish(_ response: JSONValue, status: String?) -> [ChatEvent] {
        hasFinished = true
        if let name = response["service_tier"]?.stringValue { tier = ServiceTier(name) }
        var events: [ChatEvent] = [.model(response["model"]?.stringValue ?? "")]
        for (index, item) in (response["output"]?.arrayValue ?? []).enumerated().dropFirst(closedItems) {
            events += close(item, at: index)
        }
        if let counts = OpenAIResponses.usage(in: response, tier: tier) { events.append(.usage(counts)) }
        let reason: FinishReason =
            switch status {
            case "completed": announcedCalls.isEmpty ? .stop : .toolCalls
            case "incomplete": response["incomplete_details"]?["reason"] == "content_filter" ? .contentFilter : .length
            case "failed": .other("error")
            default: .missing
            }
        return events + [.finish(reason)]
    }

    private mutating func announce(_ item: JSONValue, at index: Int) -> [ChatEvent] {
        guard item["type"] == "function_call" || item["type"] == "custom_tool_call",
            announcedCalls.insert(index).inserted
        else { return [] }
        let id = SignedCallID.text(id: item["call_id"]?.stringValue ?? "", reasoningItem: reasoning.take())
        return [
            .toolCall(
                index: calls.number(index: index, id: nil), id: id, name: item["name"]?.stringValue, arguments: "")
        ]
    }

    private mutating func close(_ item: JSONValue, at index: Int) -> [ChatEvent] {
        var events = announce(item, at: index)
        let isReasoning = item["type"] == "reasoning"
        if isReasoning { reasoning = item }
        encryptedBytes += item["encrypted_content"]?.stringValue?.utf8.count ?? 0
        guard reportedItems.insert(index).inserted else { return events }
        if announcedCalls.contains(index) {
            let arguments = (item["arguments"] ?? item["input"])?.asArguments ?? ""
            events.append(
                .toolCall(index: calls.number(index: index, id: nil), id: nil, name: nil, arguments: arguments))
        }
        for part in (item["summary"]?.arrayValue ?? []) + (item["content"]?.arrayValue ?? []) {
            if let refusal = part["refusal"]?.stringValue { events.append(.refusal(refusal)) }
            if let text = part["text"]?.stringValue, !text.isEmpty {
                events.append(isReasoning ? .reasoning(text) : .text(text))
            }
        }
        return events
    }
}

extension OpenAIResponses {
    static func usage(in response: JSONValue, tier: ServiceTier?) -> TokenUsage? {
        guard let usage = response["usage"], let input = usage["input_tokens"]?.integer else { return nil }
        let details = usage["input_tokens_details"]
        return TokenUsage(
            input: input, output: usage["output_tokens"]?.integer ?? 0, cachedInput: details?["cached_tokens"]?.integer,
            reasoning: usage["output_tokens_details"]?["reasoning_tokens"]?.integer,
            cacheWrite: details?["cache_write_tokens"]?.positiveCount,
            longCacheWrite: details?["cache_write_tokens_details"]?["ttl_12h_tokens"]?.positiveCount, tier: tier)
    }
}

import JSON

extension GeminiContent {
    /// A refused prompt has no candidates, only a reason: that is an answer without content.
    static func completion(_ answer: JSONValue) -> ChatCompletion? {
        guard answer["candidates"]?[0] != nil || answer["promptFeedback"]?["blockReason"] != nil else { return nil }
        var stream = GeminiStream()
        var completion = ChatCompletion()
        completion.finish = .missing
        for event in stream.receive(answer) { completion.append(event) }
        return completion
    }

    static func embeddings(_ answer: JSONValue) -> Embeddings? {
        guard let embeddings = answer["embeddings"]?.arrayValue else { return nil }
        let vectors = embeddings.compactMap { $0["values"]?.vector }
        guard vectors.count == embeddings.count else { return nil }
        return Embeddings(vectors: vectors, model: "", usage: nil)
    }

    static func stream() -> any WireStream { GeminiStream() }

    fileprivate static func finish(_ reason: String) -> FinishReason {
        switch reason {
        case "STOP": .stop
        case "MAX_TOKENS": .length
        case "SAFETY", "RECITATION", "BLOCKLIST", "PROHIBITED_CONTENT", "SPII", "IMAGE_SAFETY",
            "IMAGE_PROHIBITED_CONTENT", "IMAGE_RECITATION", "MODEL_ARMOR":
            .contentFilter
        default: .other(reason)
        }
    }

    /// Thoughts are counted beside the answer, not in it.
    static func usage(_ counts: JSONValue) -> TokenUsage? {
        guard let input = counts["promptTokenCount"]?.integer else { return nil }
        let thoughts = counts["thoughtsTokenCount"]?.integer
        func audio(_ member: String) -> Int {
            counts[member]?.arrayValue?.first { $0["modality"] == "AUDIO" }?["tokenCount"]?.positiveCount ?? 0
        }
        let tier = counts["trafficType"] ?? counts["serviceTier"]
        let answer = TokenUsage(
            input: input, output: counts["candidatesTokenCount"]?.integer ?? 0,
            cachedInput: counts["cachedContentTokenCount"]?.integer, reasoning: thoughts,
            audioInput: audio("promptTokensDetails") - audio("cacheTokensDetails"),
            audioOutput: audio("candidatesTokensDetails"), tier: ServiceTier(tier?.stringValue))
        return answer + TokenUsage(input: counts["toolUsePromptTokenCount"]?.integer ?? 0, output: thoughts ?? 0)
    }
}

/// Each message of the stream has the form of a whole answer with the next piece in it. Nothing marks the end but the
/// reason.
private struct GeminiStream: WireStream {
    private var calls = ToolCallNumbers()
    private var hasCalls = false
    private(set) var hasFinished = false
    private(set) var encryptedBytes = 0
    let isComplete = false

    mutating func receive(_ message: JSONValue) -> [ChatEvent] {
        var events: [ChatEvent] = []
        if let model = message["modelVersion"]?.stringValue { events.append(.model(model)) }
        let candidate = message["candidates"]?[0]
        for part in candidate?["content"]?["parts"]?.arrayValue ?? [] {
            encryptedBytes += part["thoughtSignature"]?.stringValue?.utf8.count ?? 0
            if let call = part["functionCall"] {
                hasCalls = true
                let signature = part["thoughtSignature"]?.stringValue
                let id = call["id"]?.stringValue ?? signature.map { ToolCallIDForm.made(from: Array($0.utf8)) } ?? ""
                events.append(
                    .toolCall(
                        index: calls.next(), id: SignedCallID(id: id, signature: signature).text,
                        name: call["name"]?.stringValue,
                        arguments: call["args"]?.asArguments ?? "{}"))
            } else if let text = part["text"]?.stringValue, !text.isEmpty {
                events.append(part["thought"] == true ? .reasoning(text) : .text(text))
            }
        }
        if message["promptFeedback"]?["blockReason"] != nil {
            hasFinished = true
            events.append(.finish(.contentFilter))
        } else if let reason = candidate?["finishReason"]?.stringValue.map(GeminiContent.finish) {
            hasFinished = true
            events.append(.finish(hasCalls && reason == .stop ? .toolCalls : reason))
        }
        if let usage = message["usageMetadata"].flatMap(GeminiContent.usage) { events.append(.usage(usage)) }
        return events
    }
}

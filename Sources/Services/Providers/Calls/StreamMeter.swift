/// Counts what has arrived of a stream, so that the call can be booked however it ends.
struct StreamMeter: Sendable {
    /// An output count of 1 with more text than this is a placeholder.
    private static let longestTokenBytes = 16

    private var reported: TokenUsage?
    /// Whether the counts arrived with or after the end of the response.
    private var isFinal = false
    private var hasFinished = false
    private var contentBytes = 0
    private var reasoningBytes = 0

    mutating func add(text: String) { contentBytes += text.utf8.count }

    /// Adds the events of one message.
    mutating func add(_ events: [ChatEvent], isError: Bool) {
        var hasCounts = false
        for event in events {
            switch event {
            case .usage(let counts):
                hasCounts = counts.input > 0 || counts.output > 0
                if hasCounts { reported = counts }
            case .finish: hasFinished = true
            case .reasoning: reasoningBytes += event.textBytes
            case .text, .refusal, .toolCall: contentBytes += event.textBytes
            case .model, .original: break
            }
        }
        if hasCounts { isFinal = hasFinished || isError }
    }

    /// Returns the provider's final counts, or else an estimate. Its input is 0 if the provider has not reported it.
    func usage(encryptedBytes: Int) -> TokenUsage {
        if let reported {
            let visibleBytes = contentBytes + reasoningBytes
            if reported.output > 1, isFinal || hasFinished { return reported }
            if isFinal, visibleBytes <= reported.output * Self.longestTokenBytes { return reported }
        }
        // Base64 has four characters for three bytes.
        let thoughts = max(reasoningBytes, encryptedBytes / 4 * 3) / ChatRequest.bytesPerToken
        var usage = reported ?? TokenUsage(input: 0, output: 0)
        if thoughts > 0, usage.reasoning ?? 0 == 0 { usage.reasoning = thoughts }
        // Anthropic reports a few output tokens before the model has begun.
        if contentBytes == 0, usage.reasoning ?? 0 == 0 { usage.output = 0 }
        usage.output = max(usage.output, contentBytes / ChatRequest.bytesPerToken + (usage.reasoning ?? 0))
        usage.isEstimate = true
        return usage
    }
}

import JSON

/// Failures that come with status 200.
extension ProviderFailure {
    /// The error that a vendor has put into an answer or into a message of a stream, nil where there is none.
    init?(inBand json: JSONValue, keys: [ProviderKey], limits: ProviderLimits) {
        // Inside the choice at OpenRouter, inside the last event at Cohere.
        func failed(_ place: JSONValue?) -> JSONValue? { (place?["error"] ?? .null) == .null ? nil : place }
        let nested = failed(json["choices"]?[0]) ?? failed(json["delta"]) ?? failed(json["response"])
        guard let place = json["type"] == "error" ? json : failed(json) ?? nested else { return nil }
        let error = VendorError(place, raw: "an error without a message", keys: keys, limits: limits)
        self.init(inBand: error, limits: limits)
    }

    /// What is wrong with an answer that ended for this reason, nil where nothing is.
    ///
    /// One without text and without a tool call is no answer: another provider may have one. One that was cut before
    /// its first word is told apart, because a higher limit on tokens cures it.
    /// A reason that is not known is never reported as a regular end.
    init?(_ finish: FinishReason, hasContent: Bool, mayBeEmpty: EmptyEndings) {
        switch finish {
        case .stop where !hasContent && mayBeEmpty.contains(.stop): return nil
        case .length where !hasContent && mayBeEmpty.contains(.length): return nil
        case .other(let reason)
        where ["error", "timeout", "network_error", "insufficient_system_resource"].contains(reason.lowercased()):
            self = .retryable(.malformedResponse, "the provider aborted the response (\(reason))")
        case _ where mayBeEmpty.contains(.any) && finish != .missing: return nil
        case .other(let reason):
            self = .retryable(.emptyAnswer, "the model did not finish the response (\(reason.prefix(64)))")
        case .contentFilter where !hasContent:
            self = .refused(.contentPolicy, "the provider withheld the response (content policy)")
        case .length where !hasContent:
            self = .retryable(.cutAnswer, "the token limit was reached before any output text")
        case .stop where !hasContent, .toolCalls where !hasContent:
            self = .retryable(.emptyAnswer, "the response has no text")
        case .stop, .length, .contentFilter, .toolCalls: return nil
        }
    }
}

/// The endings with which a response without content is the true result of a request.
struct EmptyEndings: OptionSet, Sendable {
    let rawValue: UInt8

    static let stop = EmptyEndings(rawValue: 1)
    static let length = EmptyEndings(rawValue: 2)
    /// The client reads the provider's own blocks and finish reason, which the router may not know.
    static let any = EmptyEndings(rawValue: 4)
}

extension ChatRequest {
    /// The first token may be a stop sequence, a tool result may need no comment, and reasoning may use up the client's
    /// own limit.
    var emptyEndings: EmptyEndings {
        var endings: EmptyEndings = maximumOutputTokens == nil ? [] : .length
        if !stop.isEmpty || messages.last?.role == .tool { endings.insert(.stop) }
        return endings
    }
}

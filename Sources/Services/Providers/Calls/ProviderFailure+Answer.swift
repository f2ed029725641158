import JSON

/// Failures that come with status 200.
extension ProviderFailure {
    /// The error that a vendor has put into an answer or into a message of a stream, nil where there is none.
    init?(inBand json: JSONValue, keys: @autoclosure () -> [ProviderKey], limits: ProviderLimits) {
        // Inside the choice at OpenRouter, inside the last event at Cohere.
        func failed(_ place: JSONValue?) -> JSONValue? { (place?["error"] ?? .null) == .null ? nil : place }
        let nested = failed(json["choices"]?[0]) ?? failed(json["delta"]) ?? failed(json["response"])
        let isError = json["type"] == "error" || json["object"] == "error"
        guard let place = isError ? json : failed(json) ?? nested else { return nil }
        let error = VendorError(place, raw: "an error without a message", keys: keys(), limits: limits)
        self.init(inBand: error, limits: limits)
    }

    /// The finish reasons with which a provider reports its own failure.
    private static let abortReasons: Set<String> = [
        "error", "timeout", "network_error", "insufficient_system_resource", "abort",
    ]
    /// The finish reasons of a response that the model has not completed.
    private static let unfinishedReasons: Set<String> = [
        "malformed_function_call", "malformed_response", "unexpected_tool_call", "too_many_tool_calls",
        "missing_thought_signature", "pause_turn", "schema_enforcement_failed",
    ]

    /// Returns what is wrong with a response that ended for this reason, or nil if it is the model's answer.
    ///
    /// An unknown reason counts as regular if there is content.
    init?(_ finish: FinishReason, hasContent: Bool, mayBeEmpty: EmptyEndings) {
        switch finish {
        case .stop where !hasContent && mayBeEmpty.contains(.stop): return nil
        case .length where !hasContent && mayBeEmpty.contains(.length): return nil
        case .other(let reason) where Self.abortReasons.contains(reason.lowercased()):
            self = .retryable(.malformedResponse, "the provider aborted the response (\(reason))")
        case _ where mayBeEmpty.contains(.any) && finish != .missing: return nil
        case .other(let reason):
            if hasContent, finish != .missing, !Self.unfinishedReasons.contains(reason.lowercased()) { return nil }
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
    /// Reasoning may use up the client's own limit. Only a built-in agent, which sets `answerTokens`, cannot use a
    /// regular end without text: it would ask the same model again.
    var emptyEndings: EmptyEndings {
        var endings: EmptyEndings = maximumOutputTokens == nil ? [] : .length
        if answerTokens == nil || messages.last?.role == .tool { endings.insert(.stop) }
        return endings
    }
}

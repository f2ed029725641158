import APICore
import Providers

extension Problem {
    /// No provider has given an answer.
    init(_ error: RoutingError, of router: ProviderRouter) {
        let attempts = error.attempts.map { "\($0.provider): \($0.outcomeName)" }.joined(separator: ", ")
        switch error {
        case .invalidRequest(let text): self.init(.badRequest, text)
        case .noProvider:
            self.init(
                .noProviderAvailable,
                router.providers.isEmpty
                    ? "no provider is configured: add one under providers, with its API key"
                    : "no configured provider supports this request: embeddings require an embedding_model")
        case .refused(let cause, let text, _): self.init(cause, "\(text) (\(attempts))")
        case .exhausted(let made):
            let failures = made.compactMap(\.failure)
            let text = failures.compactMap(\.publicDetail).last
            let reason = text.map { ": \($0)" } ?? ""
            if error.isRateLimited {
                self.init(.rateLimited, "every provider of this model is rate limited (\(attempts))\(reason)")
                retryAfterSeconds = 1
            } else {
                let wasAsked = made.contains(where: \.wasMade)
                self.init(
                    wasAsked ? .providersFailed : .noProviderAvailable,
                    attempts.isEmpty ? "the request timed out" : attempts + reason)
            }
            if let wait = error.retryAfter { retryAfterSeconds = UInt64(max(1, (wait / .seconds(1)).rounded(.up))) }
        case .overBudget:
            self = .badRequest("X-Amas-Budget-USD", "is below the estimated cost of every provider")
        case .spendingLimit(let text): self.init(.insufficientQuota, text)
        case .quota(let refusal): self.init(refusal)
        case .cancelled: self.init(.requestTimeout, "the client disconnected")
        }
    }
}

extension Problem {
    /// The error that ends a stream after its first token. It has the code that it would have had before.
    init(_ failure: ProviderFailure, inStreamOf dialect: Dialect, _ text: String) {
        switch failure {
        case .refused(let cause, _): self.init(cause, text)
        case .limited(.capacity, _, _):
            // Anthropic's clients repeat a request after this kind of error.
            let code: ProblemCode = dialect == .anthropicMessages ? .overloaded : .providersFailed
            self.init(code, text)
        case .limited: self.init(.rateLimited, text)
        case .retryable, .credential, .unknownModel, .denied, .cancelled: self.init(.providersFailed, text)
        }
    }

    private init(_ cause: RefusalCause, _ text: String) {
        switch cause {
        case .invalid, .unsupported, .accountLimit: self.init(.badRequest, text)
        case .requestSize: self.init(.tooLarge, text)
        case .contentPolicy: self.init(.contentPolicyViolation, text)
        case .permission: self.init(.providersFailed, text)
        case .contextLength:
            // Claude Code compacts its conversation only after an error with these words.
            let words = "prompt is too long"
            self.init(.contextLengthExceeded, text.hasPrefix(words) ? text : "\(words): \(text)")
        }
    }

    /// The type of an error event in a stream of the Messages API.
    var messagesErrorType: String {
        if code == .overloaded { return "overloaded_error" }
        if code == .rateLimited { return "rate_limit_error" }
        return isRefusal ? "invalid_request_error" : "api_error"
    }

    /// The code of a failed response of the Responses API, by which clients decide whether to retry or to compact.
    var responsesErrorCode: String {
        if code == .contextLengthExceeded { return "context_length_exceeded" }
        if code == .rateLimited { return "rate_limit_exceeded" }
        return isRefusal ? "invalid_prompt" : "server_error"
    }

    private var isRefusal: Bool {
        [ProblemCode.badRequest, .tooLarge, .contentPolicyViolation, .contextLengthExceeded].contains(code)
    }
}

extension ProviderAttempt {
    fileprivate var failure: ProviderFailure? { if case .failed(let failure) = outcome { failure } else { nil } }
}

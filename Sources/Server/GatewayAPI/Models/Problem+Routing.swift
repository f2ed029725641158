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
        case .refused(let cause, let text, _):
            let code: ProblemCode =
                switch cause {
                case .invalid, .unsupported, .accountLimit: .badRequest
                case .contextLength: .contextLengthExceeded
                case .requestSize: .tooLarge
                case .contentPolicy: .contentPolicyViolation
                }
            self.init(code, "\(text) (\(attempts))")
        case .exhausted(let made):
            if error.isRateLimited {
                self.init(.rateLimited, "every provider of this model is rate limited (\(attempts))")
                retryAfterSeconds = 1
            } else {
                let wasAsked = made.contains(where: \.wasMade)
                self.init(
                    wasAsked ? .providersFailed : .noProviderAvailable,
                    attempts.isEmpty ? "the request timed out" : attempts)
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

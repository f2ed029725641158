/// Why a provider is not called now. The raw value stands in results and metrics.
public enum Unavailability: String, Sendable, Hashable, CaseIterable {
    case disabled
    case breakerOpen = "breaker_open"
    case breakerHalfOpen = "breaker_half_open"
    case noKey = "no_key"
    case unknownModel = "unknown_model"
    case limited
    case capacity
    case suspected
    case concurrency
    case rate
    case budget

    /// For a person, as the end of a sentence.
    var explanation: String {
        switch self {
        case .disabled: "provider is disabled by an operator"
        case .breakerOpen: "circuit breaker is open"
        case .breakerHalfOpen: "circuit breaker is half-open"
        case .noKey: "provider rejects all API keys, or their accounts have no credit"
        case .unknownModel: "provider does not know the configured model"
        case .limited: "provider is rate limited"
        case .capacity: "provider is overloaded"
        case .suspected: "provider failed recently and is limited to a few trial calls"
        case .concurrency: "provider's concurrency limit is reached"
        case .rate: "provider's configured request rate is reached"
        case .budget: "estimated cost exceeds the request's budget"
        }
    }

    /// Waiting does not help this request.
    var isFinal: Bool {
        switch self {
        case .disabled, .noKey, .unknownModel, .budget: true
        case .breakerOpen, .breakerHalfOpen, .limited, .capacity, .suspected, .concurrency, .rate: false
        }
    }
}

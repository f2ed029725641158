/// One provider's part in a call: what the task's `attempts` list shows.
public struct ProviderAttempt: Sendable, Hashable {
    public enum Outcome: Sendable, Hashable {
        case completed
        /// Not called.
        case skipped(Unavailability)
        case failed(ProviderFailure)
        /// Another provider answered first.
        case overtaken
    }

    public let provider: ProviderID
    /// The model that was asked for.
    public let model: String
    public let outcome: Outcome
    /// For a skipped provider: how long the request waited for it.
    public internal(set) var elapsed: Duration
    /// Nil where the provider does not say; a failed attempt may have cost something too.
    public let usage: TokenUsage?
    public let cost: MicroUSD
    /// When the provider may be asked again, where that is known.
    var availableAt: ContinuousClock.Instant?

    public init(
        provider: ProviderID, model: String, outcome: Outcome, elapsed: Duration, usage: TokenUsage? = nil,
        cost: MicroUSD = .zero
    ) {
        self.provider = provider
        self.model = model
        self.outcome = outcome
        self.elapsed = elapsed
        self.usage = usage
        self.cost = cost
    }

    /// Whether waiting makes no difference to the same request.
    var isFinal: Bool {
        switch outcome {
        case .skipped(let reason): reason.isFinal
        case .failed(.credential), .failed(.unknownModel), .failed(.denied), .failed(.refused): true
        case .failed(.retryable), .failed(.limited), .failed(.cancelled), .completed, .overtaken: false
        }
    }

    /// A stable word for `attempts[].outcome` and metrics.
    public var outcomeName: String {
        switch outcome {
        case .completed: "completed"
        case .skipped(let reason): reason.rawValue
        case .failed(let failure): failure.kind
        case .overtaken: "overtaken"
        }
    }

    /// One line for `attempts[].error`, nil where nothing failed.
    public var errorText: String? {
        switch outcome {
        case .completed, .overtaken: nil
        case .skipped(let reason): "not called: \(reason.explanation)"
        case .failed(let failure): failure.detail
        }
    }
}

/// What the providers brought.
public struct RoutedAnswer<Value: Sendable>: Sendable {
    public var value: Value
    public var provider: ProviderID
    /// In order; the one that answered is among them. Empty for an answer that was kept.
    public var attempts: [ProviderAttempt]
    public var changes = RequestChanges()

    /// Of all attempts.
    public var cost: MicroUSD { attempts.reduce(.zero) { $0 + $1.cost } }
}

/// How the request that the provider received differs from the caller's.
public struct RequestChanges: Sendable, Hashable {
    /// The parameters that had no effect.
    public var dropped: [String] = []
    /// Whether the privacy policy removed something.
    public var isRedacted: Bool = false
    /// Whether the provider received the client's own body.
    public var isForwarded = false
    /// The values that redaction has replaced, by placeholder. They are never stored.
    public var redactedValues: [String: String] = [:]
}

/// Why nothing came.
public enum RoutingError: Error, Sendable, Hashable {
    /// The request passes a limit of this room; nothing was called.
    case invalidRequest(String)
    /// Nobody is configured who could answer this.
    case noProvider
    /// Several providers called the request itself wrong, or none is left that has not.
    case refused(RefusalCause, String, [ProviderAttempt])
    /// Those that were called failed, none could be called, or the time was up.
    case exhausted([ProviderAttempt])
    /// Every provider would cost more than the request may; nothing was called.
    case overBudget([ProviderAttempt])
    /// The account or its tenant has spent what it may in a day.
    case spendingLimit(String)
    /// The limits of a key or team do not admit the call.
    case quota(QuotaRefusal)
    case cancelled([ProviderAttempt])

    public var attempts: [ProviderAttempt] {
        switch self {
        case .refused(_, _, let attempts), .exhausted(let attempts), .overBudget(let attempts),
            .cancelled(let attempts):
            attempts
        case .invalidRequest, .noProvider, .spendingLimit, .quota: []
        }
    }

    /// Whether rate limits alone stand between the request and every provider that could serve it.
    public var isRateLimited: Bool {
        guard case .exhausted(let attempts) = self else { return false }
        var isLimited: [ProviderID: Bool] = [:]
        for attempt in attempts where !attempt.isFinal {
            switch attempt.outcome {
            case .skipped(let reason): isLimited[attempt.provider] = [.limited, .rate, .concurrency].contains(reason)
            case .failed(.limited(let kind, _, _)): isLimited[attempt.provider] = kind != .capacity
            case .failed, .completed, .overtaken: isLimited[attempt.provider] = false
            }
        }
        return !isLimited.isEmpty && !isLimited.values.contains(false)
    }

    /// How long it takes until the first provider may be asked again; nil where one may be at any time, or where waiting does not help.
    public var retryAfter: Duration? {
        guard case .exhausted(let attempts) = self else { return nil }
        var latest: [ProviderID: ContinuousClock.Instant?] = [:]
        for attempt in attempts where !attempt.isFinal {
            latest.updateValue(attempt.availableAt, forKey: attempt.provider)
        }
        let known = latest.values.compactMap { $0 }
        guard known.count == latest.count, let first = known.min() else { return nil }
        return max(first - ContinuousClock.now, .zero)
    }
}

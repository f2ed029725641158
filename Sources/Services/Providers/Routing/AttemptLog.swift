/// Who was asked for one request, and who was passed over.
struct AttemptLog: Sendable {
    private(set) var attempts: [ProviderAttempt] = []
    private var lastRefusal: (cause: RefusalCause, text: String)?
    /// The provider that was skipped last for a reason that can pass.
    private var awaited: ProviderAttempt?

    /// Once for each provider that was not called, however often it was looked at.
    mutating func skip(
        _ provider: ProviderID, _ model: String, _ reason: Unavailability, until moment: ContinuousClock.Instant?
    ) {
        if !reason.isFinal {
            awaited = ProviderAttempt(provider: provider, model: model, outcome: .skipped(reason), elapsed: .zero)
        }
        if let known = attempts.lastIndex(where: { $0.provider == provider }) {
            attempts[known].availableAt = moment
            return
        }
        var attempt = ProviderAttempt(provider: provider, model: model, outcome: .skipped(reason), elapsed: .zero)
        attempt.availableAt = moment
        attempts.append(attempt)
    }

    /// Adds a time in which no call ran to the entry of the provider that the request waited for.
    mutating func waited(_ time: Duration) {
        guard var awaited else { return }
        let last = attempts.lastIndex { $0.provider == awaited.provider }
        if let last, case .skipped = attempts[last].outcome {
            attempts[last].elapsed += time
        } else {
            awaited.elapsed = time
            awaited.availableAt = last.flatMap { attempts[$0].availableAt }
            attempts.append(awaited)
        }
    }

    mutating func end(_ provider: ProviderConfiguration, _ outcome: ProviderAttempt.Outcome, _ record: UsageRecord) {
        if awaited?.provider == provider.id { awaited = nil }
        if case .failed(.refused(let cause, let text)) = outcome, cause != .accountLimit, cause != .permission {
            lastRefusal = (cause, text)
        }
        var attempt = ProviderAttempt(
            provider: provider.id, model: provider.model, outcome: outcome, elapsed: record.latency,
            usage: record.usage, cost: record.cost)
        if case .failed(.limited(_, let wait?, _)) = outcome { attempt.availableAt = ContinuousClock.now + wait }
        attempts.append(attempt)
    }

    /// Of all attempts.
    var cost: MicroUSD { attempts.reduce(.zero) { $0 + $1.cost } }

    /// False if the request only met refusals and limits, which say nothing about other requests.
    var hasProviderFault: Bool {
        attempts.contains { attempt in
            if case .failed(let failure) = attempt.outcome { failure.isFaultOfProvider } else { false }
        }
    }

    /// Whether the provider has limited this request at least once for each of its keys.
    func wasLimited(by provider: ProviderConfiguration) -> Bool {
        let limits = attempts.count { attempt in
            if case .failed(.limited) = attempt.outcome { attempt.provider == provider.id } else { false }
        }
        return limits >= max(1, provider.keys.count)
    }

    /// The provider's calls that have ended with output on the bill.
    func billedCalls(at provider: ProviderID) -> Int {
        attempts.count { $0.provider == provider && $0.usage?.output ?? 0 > 0 }
    }

    var hasPartialAnswer: Bool {
        attempts.contains { attempt in
            if case .failed(.retryable(.partialAnswer, _)) = attempt.outcome { true } else { false }
        }
    }

    /// Why nothing came, after all of these. A request that somebody could read and nobody took is at fault itself, unless others
    /// failed for reasons of their own.
    var error: RoutingError {
        let failures = attempts.compactMap { attempt -> ProviderFailure? in
            if case .failed(let failure) = attempt.outcome { return failure }
            return nil
        }
        let causes = failures.compactMap { if case .refused(let cause, _) = $0 { cause } else { nil } }
        let refusals = causes.count { $0 == .invalid || $0 == .contextLength || $0 == .contentPolicy }
        // A provider that was skipped may support what the others lack.
        let isUnsupported = causes.allSatisfy { $0 == .unsupported }
        let isComplete = causes.count == (isUnsupported ? attempts.count : failures.count)
        if let lastRefusal, isComplete || refusals >= CallPlan.Pacing().refusals {
            return .refused(lastRefusal.cause, lastRefusal.text, attempts)
        }
        let isOverBudget = !attempts.isEmpty && attempts.allSatisfy { $0.outcome == .skipped(.budget) }
        return isOverBudget ? .overBudget(attempts) : .exhausted(attempts)
    }
}

/// This node's part of the limits that an operator has set for a provider.
struct LimitShare: Sendable {
    private let limits: ProviderRateLimits
    private var concurrentRequests: Int?
    /// Whether the places have been divided yet. Until then this node has none that others may have too.
    private var isDivided = false
    /// Since when this node could have more places than it has.
    private var gainedAt: ContinuousClock.Instant?
    private var requests: Allowance?
    private var tokens: Allowance?
    private var requestRate: PerMinute
    private var tokenRate: PerMinute
    /// Requests that found no place since the last look, and before it.
    private var turnedAway = 0
    private var turnedAwayBefore = 0
    /// As of the last report.
    private(set) var demand = Demand()

    init(_ limits: ProviderRateLimits, at now: ContinuousClock.Instant) {
        self.limits = limits
        concurrentRequests = limits.concurrentRequests
        requests = limits.requestsPerMinute.map { Allowance(perMinute: $0, at: now) }
        tokens = limits.tokensPerMinute.map { Allowance(perMinute: $0, at: now) }
        requestRate = PerMinute(at: now)
        tokenRate = PerMinute(at: now)
    }

    /// Why another request must not go out; nil if it may.
    mutating func refusal(inFlight: Int, tokens amount: Int, at now: ContinuousClock.Instant) -> CallRefusal? {
        if let concurrentRequests, inFlight >= concurrentRequests {
            turnedAway += 1
            return CallRefusal(reason: .concurrency, until: nil)
        }
        let wait = max(requests?.wait(for: 1, at: now) ?? .zero, tokens?.wait(for: amount, at: now) ?? .zero)
        guard wait > .zero else { return nil }
        requestRate.add(1, at: now)
        tokenRate.add(amount, at: now)
        return CallRefusal(reason: .rate, until: now + wait)
    }

    mutating func use(tokens amount: Int, at now: ContinuousClock.Instant) {
        requests?.use(1, at: now)
        tokens?.use(amount, at: now)
        requestRate.add(1, at: now)
        tokenRate.add(amount, at: now)
    }

    /// A call has ended: what it did not use of its reservation is free again. One that does not say has used all of it.
    mutating func correct(reserved: Int, used: Int?, at now: ContinuousClock.Instant) {
        if let used { tokens?.use(used - reserved, at: now) }
    }

    /// What this node would use, since it was last asked.
    mutating func measureDemand(inFlight: Int, at now: ContinuousClock.Instant) {
        defer { (turnedAway, turnedAwayBefore) = (0, turnedAway) }
        demand = Demand(
            concurrentRequests: limits.concurrentRequests == nil ? 0 : inFlight + max(turnedAway, turnedAwayBefore),
            inFlight: limits.concurrentRequests == nil ? 0 : inFlight,
            requestsPerMinute: requests == nil ? 0 : requestRate.rate(at: now),
            tokensPerMinute: tokens == nil ? 0 : tokenRate.rate(at: now))
    }

    /// - Parameters:
    ///   - demands: of every node that is heard, in the order of their numbers.
    ///   - position: of this node in them.
    mutating func divide(_ demands: [Demand], own position: Int, turn: Int, at now: ContinuousClock.Instant) {
        func share(_ limit: Int, _ wanted: (Demand) -> Int) -> Int {
            Allotment.shares(of: limit, wanted: demands.map(wanted), turn: turn)[position]
        }
        if let limit = limits.concurrentRequests {
            // A place whose turn has passed on is free when the call in it has ended.
            let others = demands.reduce(0) { $0 + $1.inFlight } - demands[position].inFlight
            let places = min(share(limit, \.concurrentRequests), max(0, limit - others))
            concurrentRequests = demands.count == 1 ? places : takeOver(places, at: now)
        }
        if let limit = limits.requestsPerMinute {
            requests?.change(perMinute: share(limit, \.requestsPerMinute), at: now)
        }
        if let limit = limits.tokensPerMinute { tokens?.change(perMinute: share(limit, \.tokensPerMinute), at: now) }
    }

    /// Fewer places count at once; more when those who had them know that, and have told which of them are taken.
    private mutating func takeOver(_ places: Int, at now: ContinuousClock.Instant) -> Int {
        let current = isDivided ? concurrentRequests ?? 0 : 0
        isDivided = true
        guard places > current else {
            gainedAt = nil
            return places
        }
        let start = gainedAt ?? now
        gainedAt = start
        return now - start >= Self.takeOverTime ? places : current
    }

    /// Nodes report every second.
    private static let takeOverTime: Duration = .milliseconds(1_500)
}

/// Whether one provider may be called from this node now, and with which key. A value: it decides, others call.
///
/// It combines a circuit breaker, a key pool, this node's share of the rate limits and a latency tracker.
struct ProviderGate: Sendable {
    /// A call that was let through. It must be given back with its outcome, whatever that is.
    struct Pass: Sendable, Hashable {
        fileprivate let number: UInt64
        let provider: ProviderID
        let kind: CallKind
        fileprivate let model: String
        /// Nil where the provider has none.
        let key: ProviderKey?
        /// The `ModelPause` that a rate limit of this call begins.
        let pauseID: UInt64
        fileprivate let epoch: UInt64
        let start: ContinuousClock.Instant
    }

    enum Admission: Sendable {
        case admitted(Pass)
        /// - Parameter until: when it is worth asking again; nil where nobody knows.
        case refused(Unavailability, until: ContinuousClock.Instant?)
    }

    enum Ending: Sendable {
        case succeeded
        case failed(ProviderFailure)
        /// Nobody waited for it any longer.
        case givenUp
    }

    enum CallKind: Sendable {
        /// A chat, answered as a whole.
        case unary
        /// A chat, answered word by word.
        case stream
        case embeddings
    }

    private(set) var provider: ProviderConfiguration
    var breaker: ProviderBreaker
    var keys = KeyPool()
    var limits: LimitShare
    var latency = LatencyTracker()

    init(
        _ provider: ProviderConfiguration, policy: BreakerPolicy, run: NodeRun, at now: ContinuousClock.Instant
    ) {
        self.provider = provider
        breaker = ProviderBreaker(policy: policy, run: run)
        limits = LimitShare(provider.limits, at: now)
    }

    /// The same provider under another configuration: calls under way and what was counted go on.
    func configured(
        as new: ProviderConfiguration, _ policy: BreakerPolicy, at now: ContinuousClock.Instant
    ) -> ProviderGate {
        var gate = self
        gate.provider = new
        gate.breaker = breaker.configured(with: policy)
        gate.keys = KeyPool()
        gate.limits = LimitShare(new.limits, at: now)
        gate.latency.forgetPercentiles()
        return gate
    }

    var standing: ProviderStanding { breaker.standing }

    // MARK: Before a call

    /// - Parameter tokens: that the call may use, estimated.
    mutating func admit(
        _ kind: CallKind, model: String? = nil, affinity: Affinity? = nil, tokens: Int, at now: ContinuousClock.Instant
    ) -> Admission {
        do throws(CallRefusal) {
            let use = KeyPool.ModelUse(model: model ?? provider.model, kind: kind)
            return .admitted(try pass(for: use, affinity: affinity, tokens: tokens, at: now))
        } catch {
            return .refused(error.reason, until: error.until)
        }
    }

    private mutating func pass(
        for use: KeyPool.ModelUse, affinity: Affinity?, tokens: Int, at now: ContinuousClock.Instant
    ) throws(CallRefusal) -> Pass {
        if let refusal = breaker.decidedRefusal { throw refusal }
        if keys.isUnknown(use, at: now) { throw CallRefusal(reason: .unknownModel) }
        if let refusal = breaker.expectedRefusal(at: now) { throw refusal }
        // A provider that has just failed, or begins to hang, must not get every request of the next seconds.
        let isSuspected = breaker.failuresInRow > 0 || latency.isStalled(at: now)
        if isSuspected, breaker.confirmation.pending > 0 { throw CallRefusal(reason: .suspected) }
        if isSuspected, latency.running.count(where: \.isUnderSuspicion) >= breaker.policy.callsUnderSuspicion {
            throw CallRefusal(reason: .suspected)
        }
        let mask = provider.pauseMask(of: use.kind == .embeddings ? provider.embeddingModel ?? use.model : use.model)
        let key = try keys.choose(
            among: provider.keys, pauseMask: mask, standing: standing, affinity: affinity, at: now)
        if let refusal = limits.refusal(inFlight: latency.running.count, tokens: tokens, at: now) { throw refusal }
        limits.use(tokens: tokens, at: now)
        let number = latency.start(use.kind, tokens: tokens, isUnderSuspicion: isSuspected, at: now)
        return Pass(
            number: number, provider: provider.id, kind: use.kind, model: use.model, key: key,
            pauseID: (key?.fingerprint ?? 0) ^ mask, epoch: standing.epoch, start: now)
    }

    // MARK: After a call

    /// The answer has begun.
    mutating func received(_ pass: Pass, at now: ContinuousClock.Instant) {
        latency.receiveFirstToken(of: pass.number, at: now)
    }

    /// A failure does not count against the provider by itself, see ``blame(_:at:)``.
    /// - Returns: what the others should know at once.
    mutating func ended(
        _ pass: Pass, _ ending: Ending, usage: TokenUsage?, at now: ContinuousClock.Instant
    ) -> [ProviderNotice] {
        guard let call = latency.end(pass.number, ending, at: now) else { return [] }
        limits.correct(reserved: call.tokens, used: usage.map { $0.input + $0.output }, at: now)
        switch ending {
        case .succeeded: return breaker.count(isSuccess: true, under: pass.epoch, at: now) ? [.outcome] : []
        case .failed(let failure):
            let use = KeyPool.ModelUse(model: pass.model, kind: pass.kind)
            // No probe has confirmed a limit that is reported in the middle of a stream.
            let longest = call.hasContent ? ModelPause.longestUnconfirmed : ModelPause.longest
            let wait = keys.coolDown(pause: pass.pauseID, use: use, after: failure, atMost: longest, at: now)
            return wait.map { [.keyLimited(provider.id, key: pass.pauseID, $0)] } ?? []
        case .givenUp: return []
        }
    }

    /// This call has failed, and not for the request's sake.
    /// - Returns: what the others should know at once.
    mutating func blame(_ pass: Pass, at now: ContinuousClock.Instant) -> [ProviderNotice] {
        breaker.count(isSuccess: false, under: pass.epoch, at: now) ? [.outcome] : []
    }

    /// - Returns: what the others should know at once.
    mutating func probeEnded(isHealthy: Bool, at now: ContinuousClock.Instant) -> [ProviderNotice] {
        guard isHealthy else {
            breaker.confirmation.probeFailed(at: now)
            return []
        }
        latency.lastResponse = now
        return breaker.count(isSuccess: true, under: standing.epoch, at: now) ? [.outcome] : []
    }

    // MARK: Keys

    mutating func replaceKey(at position: Int, with key: ProviderKey) {
        keys.forget(key: provider.keys[position].fingerprint)
        provider.replaceKey(at: position, with: key)
    }

    mutating func takeKeysToProbe(at now: ContinuousClock.Instant) -> [ProviderKey?] {
        keys.takeKeysToProbe(among: provider.keys, standing: standing, policy: breaker.policy, at: now)
    }

    // MARK: Between nodes

    mutating func follow(_ new: ProviderStanding) {
        if new != standing { keys.endCooldowns() }
        breaker.follow(new)
    }

    /// What the others shall know. Begins a new count of what this node wants.
    mutating func makeSighting(at now: ContinuousClock.Instant) -> ProviderSighting {
        latency.refresh()
        limits.measureDemand(inFlight: latency.running.count, at: now)
        return ProviderSighting(
            provider: provider.id, epoch: standing.epoch, counts: breaker.counts, demand: limits.demand,
            figures: latency.own)
    }
}

import Egress

/// Whether one provider may be called from this node now, and with which key. A value: it decides, others call.
struct ProviderGate: Sendable {
    /// A call that was let through. It must be given back with its outcome, whatever that is.
    struct Pass: Sendable, Hashable {
        fileprivate let number: UInt64
        let provider: ProviderID
        let kind: CallKind
        fileprivate let model: String
        /// Nil where the provider has none.
        let key: ProviderKey?
        fileprivate let epoch: UInt64
        let start: ContinuousClock.Instant
    }

    enum Admission: Sendable {
        case admitted(Pass)
        /// - Parameter until: when it is worth asking again; nil where nobody knows.
        case refused(Unavailability, until: ContinuousClock.Instant?)
    }

    private struct Outstanding: Sendable {
        var number: UInt64
        var kind: CallKind
        var start: ContinuousClock.Instant
        /// That were reserved for it.
        var tokens: Int
        var isUnderSuspicion: Bool
        var hasContent = false
    }

    private struct KeyRest: Sendable {
        var end: ContinuousClock.Instant
        var reason = Unavailability.limited
    }

    private struct ModelUse: Sendable, Hashable {
        let model: String
        let kind: CallKind
    }

    private(set) var provider: ProviderConfiguration
    let policy: BreakerPolicy
    /// Of this node.
    private let run: NodeRun
    private(set) var standing = ProviderStanding()
    private var tally = BreakerTally(epoch: 0)
    private var counts = BreakerTally.Counts()
    private(set) var figures = ProviderFigures()
    /// Of the other nodes that are heard.
    var othersFigures = ProviderFigures()
    private var answers = Pace()
    private var firstContents = Pace()
    private var outstanding: [Outstanding] = []
    private var calls: UInt64 = 0
    private var keyTurn = 0
    /// It does not know the model for these: nobody here asks before, in case that changes.
    private var modelRests: [ModelUse: ContinuousClock.Instant] = [:]
    /// What this node has just been told of a key, until the log says it to all.
    private var keyRests: [UInt64: KeyRest] = [:]
    /// When each disabled key is probed next, and the delay that led to that time.
    private var keyProbes: [UInt64: (due: ContinuousClock.Instant, delay: Duration)] = [:]
    /// Or the first word of one.
    private var lastAnswer: ContinuousClock.Instant?
    /// When this node first saw that the circuit should open, under the present epoch.
    private var trippedAt: ContinuousClock.Instant?
    private var limits: LimitShare
    /// As of the last report.
    private(set) var demand = Demand()

    init(
        _ provider: ProviderConfiguration, policy: BreakerPolicy, run: NodeRun, at now: ContinuousClock.Instant
    ) {
        self.provider = provider
        self.policy = policy
        self.run = run
        limits = LimitShare(provider.limits, at: now)
    }

    /// The same provider under another configuration: calls under way and what was counted go on.
    func configured(
        as new: ProviderConfiguration, _ policy: BreakerPolicy, at now: ContinuousClock.Instant
    ) -> ProviderGate {
        var gate = ProviderGate(new, policy: policy, run: run, at: now)
        (gate.standing, gate.tally, gate.counts) = (standing, tally, counts)
        (gate.figures, gate.othersFigures) = (figures, othersFigures)
        (gate.outstanding, gate.calls, gate.lastAnswer) = (outstanding, calls, lastAnswer)
        return gate
    }

    // MARK: Before a call

    /// - Parameter tokens: that the call may use, estimated.
    mutating func admit(
        _ kind: CallKind, model: String? = nil, affinity: Affinity? = nil, tokens: Int, at now: ContinuousClock.Instant
    ) -> Admission {
        if standing.isDisabled { return .refused(.disabled, until: nil) }
        switch standing.breaker {
        case .open: return .refused(.breakerOpen, until: standing.dueAt)
        case .halfOpen: return .refused(.breakerHalfOpen, until: nil)
        case .closed: break
        }
        let model = model ?? provider.model
        if let end = modelRests[ModelUse(model: model, kind: kind)], now < end {
            return .refused(.unknownModel, until: nil)
        }
        // The log will say so in a moment; without a quorum it does not, and then a few calls find out.
        if let trippedAt, now - trippedAt < Self.decisionTime {
            return .refused(.breakerOpen, until: trippedAt + Self.decisionTime)
        }
        let isSuspected = isSuspected(at: now)
        if isSuspected, outstanding.count(where: \.isUnderSuspicion) >= policy.callsUnderSuspicion {
            return .refused(.suspected, until: nil)
        }
        let key: ProviderKey?
        switch chooseKey(for: affinity, at: now) {
        case .success(let chosen): key = chosen
        case .failure(let refusal): return .refused(refusal.reason, until: refusal.until)
        }
        if let refusal = limits.refusal(inFlight: outstanding.count, tokens: tokens, at: now) {
            return .refused(refusal.reason, until: refusal.until)
        }
        limits.use(tokens: tokens, at: now)
        calls += 1
        outstanding.append(
            Outstanding(number: calls, kind: kind, start: now, tokens: tokens, isUnderSuspicion: isSuspected))
        return .admitted(
            Pass(
                number: calls, provider: provider.id, kind: kind, model: model, key: key, epoch: standing.epoch,
                start: now))
    }

    /// How long the leader may take to open a circuit that should open.
    private static let decisionTime: Duration = .seconds(5)

    /// It has failed and not succeeded since; or it keeps a call waiting for longer than nearly all, and has answered nobody since that
    /// began: a provider that begins to hang must not be given every request of the next seconds.
    private func isSuspected(at now: ContinuousClock.Instant) -> Bool {
        if tally.failuresInRow > 0 { return true }
        var oldest: Outstanding?
        for call in outstanding.reversed() {
            if let lastAnswer, call.start < lastAnswer { break }
            if !call.hasContent { oldest = call }
        }
        guard let silent = oldest else { return false }
        return now - silent.start > (hedgeAfter(silent.kind) ?? Self.longSilence)
    }

    private struct KeyRefusal: Error {
        var reason: Unavailability
        var until: ContinuousClock.Instant?
    }

    /// The usable keys take turns, but a session keeps its key, because keys of different accounts share no prompt cache.
    private mutating func chooseKey(for affinity: Affinity?, at now: ContinuousClock.Instant) -> Result<
        ProviderKey?, KeyRefusal
    > {
        let count = max(1, provider.keys.count)
        let first = affinity?.position(among: count) ?? keyTurn
        var refusal = KeyRefusal(reason: .noKey)
        for offset in 0..<count {
            let position = (first + offset) % count
            let key = provider.keys.isEmpty ? nil : provider.keys[position]
            let fingerprint = key?.fingerprint ?? 0
            let known = standing.keys[fingerprint]
            let rest = keyRests[fingerprint].flatMap { $0.end > now ? $0 : nil }
            if known?.isDisabled == true || rest?.reason == .noKey { continue }
            if let until = [known?.limitedUntil, rest?.end].compactMap({ $0 }).max(), until > now {
                if until <= refusal.until ?? until {
                    refusal = KeyRefusal(reason: rest?.reason ?? .limited, until: until)
                }
                continue
            }
            if affinity == nil { keyTurn = position + 1 }
            return .success(key)
        }
        return .failure(refusal)
    }

    // MARK: After a call

    enum Ending: Sendable {
        case succeeded
        case failed(ProviderFailure)
        /// Nobody waited for it any longer.
        case givenUp
    }

    /// The answer has begun.
    mutating func received(_ pass: Pass, at now: ContinuousClock.Instant) {
        guard let position = position(of: pass), !outstanding[position].hasContent else { return }
        outstanding[position].hasContent = true
        lastAnswer = now
        figures.firstContentTimes.add(now - pass.start)
    }

    /// A failure does not count against the provider by itself, see ``blame(_:at:)``.
    /// - Returns: what the others should know at once.
    mutating func ended(
        _ pass: Pass, _ ending: Ending, usage: TokenUsage?, at now: ContinuousClock.Instant
    ) -> [ProviderNotice] {
        guard let position = position(of: pass) else { return [] }
        let call = outstanding.remove(at: position)
        limits.correct(reserved: call.tokens, used: usage.map { $0.input + $0.output }, at: now)
        switch ending {
        case .succeeded:
            figures.completed += 1
            if pass.kind == .unary { figures.answerTimes.add(now - pass.start) }
            lastAnswer = now
            return count(pass, isSuccess: true, at: now)
        case .failed(let failure):
            if failure != .cancelled { figures.failed += 1 }
            if case .unknownModel = failure {
                modelRests[ModelUse(model: pass.model, kind: pass.kind)] = now + Self.refusalTime
            }
            return rest(pass.key?.fingerprint ?? 0, after: failure, at: now).map { [$0] } ?? []
        case .givenUp: return []
        }
    }

    /// This call has failed, and not for the request's sake.
    /// - Returns: what the others should know at once.
    mutating func blame(_ pass: Pass, at now: ContinuousClock.Instant) -> [ProviderNotice] {
        count(pass, isSuccess: false, at: now)
    }

    private mutating func count(
        _ pass: Pass, isSuccess: Bool, at now: ContinuousClock.Instant
    ) -> [ProviderNotice] {
        guard pass.epoch == standing.epoch else { return [] }
        let isNews = !isSuccess || tally.failuresInRow > 0
        counts.add(isSuccess: isSuccess)
        receive(counts, of: standing.epoch, from: run, at: now)
        return isNews ? [.outcome] : []
    }

    /// Whether a call that had no answer when the request's own time was up speaks against the provider: to be slow is no fault, but
    /// any answer comes within this time, and who asked later got none either.
    func hangs(_ pass: Pass, at now: ContinuousClock.Instant) -> Bool {
        now - pass.start >= Self.longSilence && (lastAnswer.map { $0 < pass.start } ?? true)
    }

    /// Healthy models answer sooner, even those of which nobody knows yet how long they take.
    private static let longSilence: Duration = .seconds(45)

    /// Leaves a key alone by this node's own judgement, until the log says it to all.
    private mutating func rest(
        _ key: UInt64, after failure: ProviderFailure, at now: ContinuousClock.Instant
    ) -> ProviderNotice? {
        switch failure {
        case .limited(.concurrency, let wait, _):
            keyRests[key] = KeyRest(end: now + (wait ?? .milliseconds(250)))
            return nil
        case .limited(.capacity, let wait, _):
            keyRests[key] = KeyRest(end: now + (wait ?? .seconds(1)), reason: .capacity)
            return nil
        case .limited(.rate, let wait, _):
            keyRests[key] = KeyRest(end: now + (wait ?? .seconds(1)))
            return wait.map { .keyLimited(provider.id, key: key, $0) }
        // Only a probe disables a key.
        case .credential, .retryable, .refused, .unknownModel, .denied, .cancelled: return nil
        }
    }

    /// Stops using a key on this node, until the log disables it for all.
    mutating func disable(key: UInt64, at now: ContinuousClock.Instant) {
        keyRests[key] = KeyRest(end: now + Self.refusalTime, reason: .noKey)
    }

    mutating func replaceKey(at position: Int, with key: ProviderKey) {
        keyRests[provider.keys[position].fingerprint] = nil
        keyProbes[provider.keys[position].fingerprint] = nil
        provider.replaceKey(at: position, with: key)
    }

    /// Returns the disabled keys whose probe is due, and doubles their delay. Nil stands for a provider without keys.
    mutating func takeKeysToProbe(at now: ContinuousClock.Instant) -> [ProviderKey?] {
        let keys: [ProviderKey?] = provider.keys.isEmpty ? [nil] : provider.keys
        var due: [ProviderKey?] = []
        for key in keys {
            let fingerprint = key?.fingerprint ?? 0
            guard standing.keys[fingerprint]?.isDisabled == true, !standing.isDisabled else {
                keyProbes[fingerprint] = nil
                continue
            }
            var delay = policy.firstWait
            if let planned = keyProbes[fingerprint] {
                guard planned.due <= now else { continue }
                due.append(key)
                delay = min(planned.delay * 2, policy.longestWait)
            }
            keyProbes[fingerprint] = (now + delay, delay)
        }
        return due
    }

    /// How long a node does without a key or a model that was refused, where no log says for how long.
    private static let refusalTime: Duration = .seconds(60)

    /// What a call used, whether or not its answer was of use.
    mutating func book(_ usage: TokenUsage?, _ cost: MicroUSD) {
        figures.inputTokens += usage?.input ?? 0
        figures.outputTokens += usage?.output ?? 0
        figures.costMicroUSD += cost.amount
    }

    /// The numbers ascend.
    private func position(of pass: Pass) -> Int? {
        var range = outstanding.startIndex..<outstanding.endIndex
        while let middle = range.isEmpty ? nil : range.lowerBound + range.count / 2 {
            let number = outstanding[middle].number
            if number == pass.number { return middle }
            range = number < pass.number ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return nil
    }

    // MARK: What is known

    enum CallKind: Sendable {
        /// A chat, answered as a whole.
        case unary
        /// A chat, answered word by word.
        case stream
        case embeddings
    }

    /// How long answers take, on all nodes, as of the last report; nil until enough have been seen.
    private struct Pace: Sendable {
        var typical: Duration?
        var slow: Duration?

        init() {}

        init(_ window: LatencyWindow) {
            guard window.count >= 20 else { return }
            typical = window.quantile(0.5)
            slow = window.quantile(0.95)
        }
    }

    private func pace(_ kind: CallKind) -> Pace {
        switch kind {
        case .unary: answers
        case .stream: firstContents
        // They take so little time that nobody need know how much.
        case .embeddings: Pace()
        }
    }

    /// Within this time nearly all answers come, or begin to: a call that has waited for longer may get company. Nil until enough have
    /// been seen.
    func hedgeAfter(_ kind: CallKind) -> Duration? { pace(kind).slow.map { max($0, Self.shortestHedge) } }

    /// A pause of this node's own may be as long.
    private static let shortestHedge: Duration = .milliseconds(100)

    /// Median time of an answer, longer by the tries that fail; nil until enough have been seen.
    func expectedTime(_ kind: CallKind) -> Duration? {
        guard let typical = pace(kind).typical else { return nil }
        let completed = max(1, figures.completed + othersFigures.completed)
        return typical * (completed + figures.failed + othersFigures.failed) / completed
    }

    mutating func follow(_ new: ProviderStanding) {
        if new.epoch != standing.epoch {
            tally = BreakerTally(epoch: new.epoch)
            counts = BreakerTally.Counts()
            trippedAt = nil
        }
        if new != standing {
            // The log knows better than what this node was told by itself.
            keyRests = [:]
            modelRests = [:]
        }
        standing = new
    }

    /// What a node has counted, this one included.
    mutating func receive(
        _ counts: BreakerTally.Counts, of epoch: UInt64, from run: NodeRun, at now: ContinuousClock.Instant
    ) {
        tally.receive(counts, of: epoch, from: run, window: policy.window, at: now)
        if tally.verdict(policy, at: now) == nil { trippedAt = nil } else { trippedAt = trippedAt ?? now }
    }

    /// On all nodes, since the last success.
    var failuresInRow: Int { tally.failuresInRow }

    /// Why the circuit should open; nil if it need not, or is not closed.
    func verdict(at now: ContinuousClock.Instant) -> BreakerCause? {
        standing.breaker == .closed && !standing.isDisabled ? tally.verdict(policy, at: now) : nil
    }

    /// What the others shall know. Begins a new count of what this node wants.
    mutating func makeSighting(at now: ContinuousClock.Instant) -> ProviderSighting {
        figures.inFlight = outstanding.count
        answers = Pace(figures.answerTimes + othersFigures.answerTimes)
        firstContents = Pace(figures.firstContentTimes + othersFigures.firstContentTimes)
        demand = limits.takeDemand(inFlight: outstanding.count, at: now)
        return ProviderSighting(
            provider: provider.id, epoch: standing.epoch, counts: counts, demand: demand, figures: figures)
    }

    mutating func share(_ demands: [Demand], own position: Int, turn: Int, at now: ContinuousClock.Instant) {
        limits.divide(demands, own: position, turn: turn, at: now)
    }

    mutating func rotateWindows() {
        figures.answerTimes.rotate()
        figures.firstContentTimes.rotate()
    }
}

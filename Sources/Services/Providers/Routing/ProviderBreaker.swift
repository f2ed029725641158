/// This node's view of a provider's circuit breaker: the state that the log has decided, and the outcomes counted since.
struct ProviderBreaker: Sendable {
    /// How long the leader may take to open a circuit that should open.
    private static let decisionTime = Duration.seconds(5)

    let policy: BreakerPolicy
    private let run: NodeRun
    private(set) var standing = ProviderStanding()
    /// The outcomes on all nodes under the current epoch.
    private var tally = BreakerTally(epoch: 0)
    /// The outcomes on this node under the current epoch.
    private(set) var counts = BreakerTally.Counts()
    /// When this node first saw that the circuit should open, under the current epoch.
    private var trippedAt: ContinuousClock.Instant?
    var confirmation = FailureConfirmation()

    init(policy: BreakerPolicy, run: NodeRun) {
        self.policy = policy
        self.run = run
    }

    /// The same counts under another policy, which judges them again at the next outcome.
    func configured(with policy: BreakerPolicy) -> ProviderBreaker {
        var breaker = ProviderBreaker(policy: policy, run: run)
        breaker.standing = standing
        breaker.tally = tally
        breaker.counts = counts
        breaker.confirmation = confirmation
        return breaker
    }

    /// On all nodes, since the last success.
    var failuresInRow: Int { tally.failuresInRow }

    /// Nil if the log lets calls through.
    var decidedRefusal: CallRefusal? {
        if standing.isDisabled { return CallRefusal(reason: .disabled) }
        switch standing.breaker {
        case .open: return CallRefusal(reason: .breakerOpen, until: standing.dueAt)
        case .halfOpen: return CallRefusal(reason: .breakerHalfOpen)
        case .closed: return nil
        }
    }

    /// Refuses calls while the leader is expected to open the circuit. Without a quorum it never does, so calls resume.
    func expectedRefusal(at now: ContinuousClock.Instant) -> CallRefusal? {
        guard let trippedAt, now - trippedAt < Self.decisionTime else { return nil }
        return CallRefusal(reason: .breakerOpen, until: trippedAt + Self.decisionTime)
    }

    /// Counts the outcome of a call on this node, unless it started under an earlier epoch.
    /// - Returns: whether the other nodes should be notified at once.
    mutating func count(isSuccess: Bool, under epoch: UInt64, at now: ContinuousClock.Instant) -> Bool {
        guard epoch == standing.epoch else { return false }
        let isNews = !isSuccess || tally.failuresInRow > 0
        counts.add(isSuccess: isSuccess)
        receive(counts, of: epoch, from: run, at: now)
        return isNews
    }

    /// Takes the counts of a node, which may be this one.
    mutating func receive(
        _ counts: BreakerTally.Counts, of epoch: UInt64, from run: NodeRun, at now: ContinuousClock.Instant
    ) {
        tally.receive(counts, of: epoch, from: run, window: policy.window, at: now)
        trippedAt = tally.verdict(policy, at: now) == nil ? nil : trippedAt ?? now
    }

    /// Why the circuit should open; nil if it need not, or is not closed.
    func verdict(at now: ContinuousClock.Instant) -> BreakerCause? {
        standing.breaker == .closed && !standing.isDisabled ? tally.verdict(policy, at: now) : nil
    }

    mutating func follow(_ new: ProviderStanding) {
        if new.epoch != standing.epoch {
            tally = BreakerTally(epoch: new.epoch)
            counts = BreakerTally.Counts()
            trippedAt = nil
            confirmation = FailureConfirmation()
        }
        standing = new
    }
}

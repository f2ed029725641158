import Egress

/// Who is asked next for one request, and when nobody is any more. A value: it is told what happened and says what to do.
///
/// Providers are asked one after the other; the first answer wins. One that keeps the request waiting for longer than it nearly ever
/// does may get company (a hedge), where there is an allowance for it. When half of the time that was left has passed, the next one is
/// asked if hedging allows: one that hangs must not take all of it. When all have failed in ways that may pass, they are asked again after a
/// random pause, for as long as there is time.
struct CallPlan: Sendable {
    enum Step: Sendable, Equatable {
        /// Ask this candidate now. `isHedge`: only for speed.
        case call(Int, isHedge: Bool)
        /// Nothing to do until then, or until something happens; nil: only until something happens.
        case wait(until: ContinuousClock.Instant?)
        case giveUp
    }

    /// What is known of a candidate before it is asked.
    struct Candidate: Sendable, Hashable {
        /// The longest conversation that its model reads; nil where it is not known.
        var contextTokens: Int?
        /// A call that waits for longer gets company; nil: never.
        var hedgeAfter: Duration?
        /// That take turns: a limit or a refusal may be of one of them only.
        var keys = 1
        /// False if it was disabled, or its breaker not closed, when the request began.
        var isAvailable = true
    }

    private enum Standing: Sendable, Equatable {
        case ready
        case running(since: ContinuousClock.Instant)
        /// Failed in this round, or not available; worth another try from then on.
        case resting(until: ContinuousClock.Instant?)
        /// The provider will not accept this request before then.
        case deferred(until: ContinuousClock.Instant)
        /// For this request.
        case out
    }

    struct Pacing: Sendable, Hashable {
        /// The pause before round n is drawn from nothing to `firstPause` times 2^n, `longestPause` at most.
        var firstPause: Duration = .milliseconds(250)
        var longestPause: Duration = .seconds(8)
        /// With less than this left nobody is asked any more.
        var shortestAttempt: Duration = .milliseconds(100)
        /// Providers that call the request itself wrong, or have nothing to say to it, after which no more are asked.
        var refusals = 3
        /// Calls under way at the same time.
        var callsAtOnce = 3
        /// Calls for one request, hedges included.
        var calls = 64
        /// Failed calls with billed output, after which a provider is not retried.
        var billedFailures = 3
        /// The delay before a denied takeover is considered again.
        var takeoverDelay: Duration = .milliseconds(250)
    }

    private let candidates: [Candidate]
    private let end: ContinuousClock.Instant
    private let pacing: Pacing
    /// No new round begins after this.
    private var retryEnd: ContinuousClock.Instant
    /// The longest that one call keeps the next provider waiting.
    private let longestTurn: Duration?
    private var standings: [Standing]
    /// In this round, by candidate.
    private var refusedKeys: [Int]
    private var random: SplitMix64
    private var round = 0
    private var nextRound: ContinuousClock.Instant?
    private var refusals = 0
    private var calls = 0
    private var callsBeforeRound = 0
    private var hasHedged = false
    /// After a denied takeover, no further call starts beside the running ones until then.
    private var nextTakeover: ContinuousClock.Instant?
    /// Whoever has been asked is not asked again.
    private var asksOnce: Bool

    /// - Parameters:
    ///   - candidates: in the order in which they shall be asked.
    ///   - asksOnce: there is no second round, however much time is left.
    ///   - seed: of the pauses.
    init(
        _ candidates: [Candidate], until end: ContinuousClock.Instant, pacing: Pacing = Pacing(),
        asksOnce: Bool = false, retryTime: (from: ContinuousClock.Instant, length: Duration)? = nil, seed: UInt64
    ) {
        retryEnd = min(retryTime.map { $0.from + $0.length } ?? end, end)
        longestTurn = retryTime?.length
        self.asksOnce = asksOnce
        self.candidates = candidates
        self.end = end
        self.pacing = pacing
        standings = candidates.map { _ in .ready }
        refusedKeys = candidates.map { _ in 0 }
        random = SplitMix64(seed: seed)
    }

    mutating func next(at now: ContinuousClock.Instant) -> Step {
        let ready = standings.firstIndex(of: .ready)
        if let (first, latest, count) = running {
            guard let ready, mayCall(at: now), count < pacing.callsAtOnce else { return .wait(until: nil) }
            let late = latest + min((end - latest) / 2, longestTurn ?? end - latest)
            if late <= now {
                if let nextTakeover, now < nextTakeover { return .wait(until: nextTakeover) }
                return begin(ready, isHedge: false, at: now)
            }
            let hedge = hasHedged ? nil : candidates[first.candidate].hedgeAfter.map { first.since + $0 }
            guard let hedge, hedge <= now else { return .wait(until: min(hedge ?? late, late)) }
            hasHedged = true
            return begin(ready, isHedge: true, at: now)
        }
        guard mayCall(at: now), refusals < pacing.refusals else { return .giveUp }
        if let ready { return begin(ready, isHedge: false, at: now) }
        return rest(at: now)
    }

    /// Nobody is left in this round.
    private mutating func rest(at now: ContinuousClock.Instant) -> Step {
        let moments = standings.compactMap { standing -> ContinuousClock.Instant? in
            if case .deferred(let until) = standing { return until }
            guard case .resting(let until) = standing else { return nil }
            return until ?? now
        }
        guard !asksOnce || calls == 0, let earliest = moments.min() else { return .giveUp }
        let begin: ContinuousClock.Instant
        if let nextRound {
            begin = nextRound
        } else {
            begin = max(now + pause(), earliest)
            nextRound = begin
        }
        guard begin + pacing.shortestAttempt <= retryEnd else { return .giveUp }
        guard begin <= now else { return .wait(until: begin) }
        nextRound = nil
        if calls > callsBeforeRound { round += 1 }
        callsBeforeRound = calls
        hasHedged = false
        for position in standings.indices {
            if case .deferred(let until) = standings[position], until <= now { standings[position] = .ready }
            guard case .resting(let until) = standings[position], until.map({ $0 <= now }) ?? true else { continue }
            standings[position] = .ready
            refusedKeys[position] = 0
        }
        return next(at: now)
    }

    private mutating func pause() -> Duration {
        // Where nobody could be called there is nobody to spare: a place that becomes free is found soon.
        let doublings = calls > callsBeforeRound ? min(round, 16) : 0
        let longest = min(pacing.firstPause * (1 << doublings), pacing.longestPause)
        return longest * Double.random(in: 0...1, using: &random)
    }

    private func mayCall(at now: ContinuousClock.Instant) -> Bool {
        end - now >= pacing.shortestAttempt && calls < pacing.calls
    }

    private mutating func begin(_ candidate: Int, isHedge: Bool, at now: ContinuousClock.Instant) -> Step {
        standings[candidate] = .running(since: now)
        calls += 1
        return .call(candidate, isHedge: isHedge)
    }

    private typealias Running = (candidate: Int, since: ContinuousClock.Instant)

    /// The call under way that began first, when the latest one began, and how many there are.
    private var running: (first: Running, latest: ContinuousClock.Instant, count: Int)? {
        var found: (first: Running, latest: ContinuousClock.Instant, count: Int)?
        for case (let candidate, .running(let since)) in standings.enumerated() {
            let (first, latest, count) = found ?? ((candidate, since), since, 0)
            found = (since < first.since ? (candidate, since) : first, max(latest, since), count + 1)
        }
        return found
    }

    /// Whether no other provider is left to try instead of this one.
    func isLastResort(_ candidate: Int) -> Bool {
        round > 0
            || !standings.indices.contains { $0 != candidate && standings[$0] == .ready && candidates[$0].isAvailable }
    }

    // MARK: What happened

    /// The candidate was not called after all. It costs no call; a hedge may ask the next one.
    mutating func passedOver(_ candidate: Int, until moment: ContinuousClock.Instant?, isFinal: Bool) {
        calls -= 1
        standings[candidate] = isFinal ? .out : .resting(until: moment)
        hasHedged = false
    }

    /// The call starts only now, after a wait for its budget. The wait counts neither as slowness nor as retry time.
    mutating func funded(_ candidate: Int, at now: ContinuousClock.Instant) {
        guard case .running(let since) = standings[candidate] else { return }
        retryEnd = min(retryEnd + (now - since), end)
        standings[candidate] = .running(since: now)
    }

    /// What kept candidates from being called may be over.
    mutating func lookAgain() {
        for position in standings.indices {
            if case .resting(.some) = standings[position] { standings[position] = .ready }
        }
        nextRound = nil
    }

    /// There is no allowance for a hedge: the call that runs goes on alone.
    mutating func staysAlone(_ candidate: Int) {
        if case .running(let since) = standings[candidate] { nextTakeover = since + pacing.takeoverDelay }
        calls -= 1
        standings[candidate] = .ready
    }

    /// - Parameter hadFullTime: whether a further call would get no more time than this one had.
    mutating func failed(
        _ candidate: Int, _ failure: ProviderFailure, hadFullTime: Bool = false, at now: ContinuousClock.Instant
    ) {
        switch failure {
        // The same limit would end the call again, and the provider would bill it again.
        case .retryable(.tooLarge, _): standings[candidate] = .out
        case .retryable(.timeout(let phase), _) where hadFullTime && phase != .connect: standings[candidate] = .out
        // The same question would get the same answer.
        case .retryable(.emptyAnswer, _):
            standings[candidate] = .out
            refusals += 1
        case .retryable(.cutAnswer, _): standings[candidate] = .out
        case .retryable(.partialAnswer, _):
            standings[candidate] = .out
            // There is something to answer with.
            asksOnce = true
        case .retryable: standings[candidate] = .resting(until: nil)
        // The provider is not paused for others, so only the plan keeps this request away.
        case .limited(.request, let wait, _) where refusedKeys[candidate] + 1 >= candidates[candidate].keys:
            standings[candidate] = wait.map { .deferred(until: now + $0) } ?? .out
        case .limited, .credential:
            refusedKeys[candidate] += 1
            standings[candidate] = refusedKeys[candidate] < candidates[candidate].keys ? .ready : .resting(until: nil)
        case .unknownModel, .denied, .cancelled: standings[candidate] = .out
        case .refused(let cause, _):
            standings[candidate] = .out
            switch cause {
            case .invalid, .contentPolicy: refusals += 1
            case .unsupported, .accountLimit, .permission, .requestSize: break
            case .contextLength: leaveOut(noLargerThan: candidates[candidate].contextTokens)
            }
        }
    }

    /// Called after a failure, with the number of the candidate's calls whose output was billed.
    mutating func limitRetries(of candidate: Int, billedCalls: Int) {
        if billedCalls >= pacing.billedFailures { standings[candidate] = .out }
    }

    /// What was too long for one is too long for all that read no more.
    private mutating func leaveOut(noLargerThan tokens: Int?) {
        guard let tokens else { return }
        for (position, candidate) in candidates.enumerated() where standings[position] == .ready {
            if let other = candidate.contextTokens, other <= tokens { standings[position] = .out }
        }
    }
}

/// Numbers from a seed, the same on every machine (Steele, Lea, Flood: Fast splittable pseudorandom number generators, 2014).
struct SplitMix64: RandomNumberGenerator, Sendable {
    private var state: UInt64

    init(seed: UInt64) { state = seed }

    mutating func next() -> UInt64 {
        state &+= 0x9e37_79b9_7f4a_7c15
        var mixed = state
        mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return mixed ^ (mixed >> 31)
    }
}

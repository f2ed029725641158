import Egress
import FoundationEssentials
import Synchronization

/// One request on its way through the providers, whatever is asked of them.
struct RoutedCall: Sendable {
    var options: RoutingOptions
    var kind: ProviderGate.CallKind
    /// What it may use, estimated.
    var estimate: TokenUsage
    var outputLimit = OutputLimit.unlimited
    /// The most input tokens that a provider can count; nil if the input is plain text of the estimated length.
    var inputLimit: (@Sendable (ProviderConfiguration) -> Int)?
    /// Supplies the affinity if the options have none.
    var conversation: [ChatMessage] = []
    var prompt: UsageHistory.Prompt?
    var mayReason = true
    /// The counts of the response, which are the best estimate for the calls that it has overtaken.
    var winnerUsage: TokenUsage?
    /// When its time is up.
    let end: ContinuousClock.Instant

    init(options: RoutingOptions, kind: ProviderGate.CallKind, estimate: TokenUsage) {
        self.options = options
        self.kind = kind
        self.estimate = estimate
        end = .now + options.budget
    }
}

extension ProviderRouter {
    /// The last argument is the cost at which the response must be cut.
    typealias Ask<Value> =
        @Sendable (ProviderConfiguration, ProviderKey?, EgressDeadlines, MicroUSD?) async -> ProviderCall.Answer<Value>

    /// Plays a ``CallPlan``: asks whom it names, tells it what came of that.
    func route<Value: Sendable>(
        _ call: RoutedCall, _ ask: @escaping Ask<Value>
    ) async throws(RoutingError) -> Won<Value> {
        let candidates = try candidates(for: call)
        let (isOutage, hasLimits) = state.withLock {
            ($0.fruitlessRequests >= $0.settings.breaker.failuresInRow, $0.settings.hasSpendingLimits)
        }
        var funding = AttemptFunding(for: call, router: self, hasConfiguredLimits: hasLimits)
        let finishesCalls = call.options.finishesAbandonedCalls && call.kind == .unary && funding?.hasBudget == true
        var refusal: RoutingError?
        var plan = CallPlan(
            candidates.map(\.plan), until: call.end, asksOnce: isOutage,
            retryTime: call.options.retryTime.map { (.now, $0) }, seed: UInt64(truncatingIfNeeded: call.end.hashValue))
        var log = AttemptLog()
        var blame = Blame()
        var asked: [AskedProvider] = []
        var hangCheck: HangCheck?
        let isSmall = call.kind != .embeddings && call.estimate.input <= limits.smallPromptTokens
        let calls = RunningCalls<Answered<Value>>(on: isSmall ? call.options.executor : nil)
        var won: Won<Value>?
        routing: while won == nil, !Task.isCancelled {
            switch plan.next(at: .now) {
            case .call(let position, let isHedge):
                let id = candidates[position].id
                let isAlone = asked.isEmpty
                if hangCheck?.asked !== asked.last { hangCheck = nil }
                let leavesHangingCall = hangCheck?.isConfirmed == true && state.withLock { $0.hedges.allowsFailover }
                let needsAllowance = !isAlone && !leavesHangingCall
                if needsAllowance, !state.withLock({ $0.hedges.take(mayBorrow: !isHedge) }) {
                    if !isHedge, hangCheck == nil, settings.hedgePercent > 0 {
                        hangCheck = asked.last.map { HangCheck($0, router: self, until: call.end) }
                    }
                    plan.staysAlone(position)
                    continue
                }
                var holdsUnusedHedge = needsAllowance
                defer { if holdsUnusedHedge { state.withLock { $0.hedges.refund() } } }
                var grant = AttemptFunding.Grant()
                if funding != nil {
                    guard let provider = providers.first(where: { $0.id == id })?.serving(call.chosenModel(at: id))
                    else {
                        log.skip(id, "", .disabled, until: nil)
                        plan.passedOver(position, until: nil, isFinal: true)
                        continue
                    }
                    switch await funding?.fund(call, at: provider, spent: log.cost, beside: asked.map(\.grant)) {
                    case .granted(let granted):
                        grant = granted
                        plan.funded(position, at: .now)
                    case .tooExpensive where isAlone:
                        log.skip(id, provider.model, .budget, until: nil)
                        plan.passedOver(position, until: nil, isFinal: true)
                        continue
                    case .refused(let error) where isAlone:
                        // The caller gets the truncated response instead, with the attempts that it has cost.
                        if !log.hasPartialAnswer { refusal = error }
                        break routing
                    case .tooExpensive, .refused, nil:
                        plan.staysAlone(position)
                        continue
                    }
                    if Task.isCancelled {
                        release(grant.reservation)
                        break routing
                    }
                }
                let hasFullTime = call.kind != .stream || plan.isLastResort(position)
                let end = finishesCalls ? .now + limits.longestTimeout : call.end
                switch admit(id, call, hasFullTime: hasFullTime, until: end) {
                case .admitted(let provider, let pass, let deadlines):
                    if needsAllowance {
                        holdsUnusedHedge = false
                        hooks.observe(.hedge)
                    }
                    if leavesHangingCall, let hanging = asked.last {
                        hanging.isPresumedHanging.store(true, ordering: .relaxed)
                    }
                    let this = AskedProvider(
                        position: position, provider: provider, pass: pass,
                        hasFullTime: hasFullTime || provider.deadlines.firstByte == provider.wholeAnswerTime,
                        grant: grant, wasLimited: log.wasLimited(by: provider))
                    asked.append(this)
                    calls.begin { [attribution = call.options.account.attribution, requestEnd = call.end] in
                        var answer = await this.pass.kind.traced(provider, step: attribution?.step) {
                            await ask(provider, this.pass.key, deadlines, this.grant.costLimit)
                        }
                        if case .failure(let failure) = answer.result {
                            answer.result = .failure(await self.verified(failure, of: this, until: requestEnd))
                        } else if this.isPresumedHanging.load(ordering: .relaxed) {
                            self.state.withLock { $0.hedges.chargeNeedlessFailover() }
                            self.hooks.observe(.hedge)
                        }
                        return Answered(asked: this, answer: answer)
                    }
                case .refused(let model, let reason, let until):
                    release(grant.reservation)
                    if reason == .suspected, plan.isLastResort(position) { reviewSuspicion(of: id) }
                    log.skip(id, model, reason, until: until)
                    plan.passedOver(position, until: until, isFinal: reason.isFinal)
                }
            case .wait(let moment):
                if asked.isEmpty { count(blame.judge(isAnswered: false)) }
                let start = ContinuousClock.now
                if finishesCalls, start >= call.end { break routing }
                let wake = finishesCalls ? min(moment ?? call.end, call.end) : moment
                guard let answered = await calls.next(until: wake, alarms) else {
                    if asked.isEmpty { log.waited(.now - start) }
                    if let moment, ContinuousClock.now < moment { plan.lookAgain() }
                    continue
                }
                asked.removeAll { $0.position == answered.asked.position }
                switch settle(answered, for: call, &log, &blame) {
                case .success(let winner): won = winner
                case .failure(let failure):
                    plan.failed(answered.asked.position, failure, hadFullTime: answered.asked.hasFullTime, at: .now)
                    let billedCalls = log.billedCalls(at: answered.asked.provider.id)
                    plan.limitRetries(of: answered.asked.position, billedCalls: billedCalls)
                }
            case .giveUp: break routing
            }
        }
        count(blame.judge(isAnswered: won != nil))
        if asked.isEmpty {
            calls.leave(cancelling: false) { _ in }
        } else {
            leave(asked, running: calls, of: call, after: won, finishesCalls: finishesCalls, &log)
        }
        for attempt in log.attempts where call.kind != .stream || attempt.outcome != .completed {
            hooks.observe(.attempt(attempt))
        }
        let isAnswered = won != nil
        if isAnswered || (!Task.isCancelled && refusal == nil && log.hasProviderFault) {
            state.withLock { $0.fruitlessRequests = isAnswered ? 0 : $0.fruitlessRequests + 1 }
        }
        if var won {
            won.attempts = log.attempts
            return won
        }
        throw Task.isCancelled ? RoutingError.cancelled(log.attempts) : refusal ?? log.error
    }

    // MARK: Before a call

    /// Limits a call to the providers that can serve it.
    /// - Parameter need: what the others lack, for the error.
    func restrict(_ call: inout RoutedCall, to able: [ProviderConfiguration], _ need: String) throws(RoutingError) {
        let ids = able.map(\.id)
        call.options.providers = call.options.providers?.filter(ids.contains) ?? ids
        guard call.options.providers?.isEmpty == true, !providers.isEmpty else { return }
        throw .invalidRequest(
            "under the configuration and the privacy policy, no provider of this model accepts \(need)")
    }

    private enum Admission {
        case admitted(ProviderConfiguration, ProviderGate.Pass, EgressDeadlines)
        case refused(model: String, Unavailability, until: ContinuousClock.Instant?)
    }

    private func admit(_ id: ProviderID, _ call: RoutedCall, hasFullTime: Bool, until end: ContinuousClock.Instant)
        -> Admission
    {
        state.withLock { state in
            // The configuration may have changed since the request began.
            guard let position = state.board.position(of: id),
                let provider = state.board.gates[position].provider.serving(call.chosenModel(at: id))
            else {
                return .refused(model: "", .disabled, until: nil)
            }
            let tokens = call.estimate.input + call.estimate.output
            switch state.board.admit(
                position, call.kind, model: provider.model, affinity: call.options.affinity, tokens: tokens, at: .now)
            {
            case .admitted(let pass):
                return .admitted(
                    provider, pass, deadlines(for: provider, call.kind, hasFullTime: hasFullTime, until: end))
            case .refused(let reason, let until): return .refused(model: provider.model, reason, until: until)
            }
        }
    }

    /// The provider's own, cut to what is left. A stream has to begin within them, and then goes on as long as words come.
    private func deadlines(
        for provider: ProviderConfiguration, _ kind: ProviderGate.CallKind, hasFullTime: Bool,
        until end: ContinuousClock.Instant
    ) -> EgressDeadlines {
        var deadlines = provider.deadlines
        switch kind {
        case .unary, .embeddings:
            // The first byte of a whole answer comes with its last. One that hangs meanwhile keeps nobody waiting: the plan goes on
            // to the next provider long before.
            deadlines.firstByte = provider.wholeAnswerTime
            deadlines.total = min(deadlines.total, end - .now)
        case .stream:
            // A model may think in silence. The short default applies only while another provider could take over.
            deadlines.firstByte = min(hasFullTime ? provider.wholeAnswerTime : deadlines.firstByte, end - .now)
            deadlines.total = limits.longestStream
        }
        // Many send the head at once, and then nothing while the model thinks.
        deadlines.idle = max(deadlines.idle, deadlines.firstByte)
        return deadlines
    }

}

extension ProviderRouter.State {
    /// These positions in the board's gates, the first to be asked first.
    func order(
        _ positions: [Int], _ strategy: RoutingStrategy, _ kind: ProviderGate.CallKind, _ estimate: TokenUsage
    ) -> [Int] {
        // The board's own order.
        if strategy == .qualityFirst { return positions }
        let measures = positions.map { position in
            RoutingMeasure(
                rank: position, expectedTime: board.gates[position].latency.expectedTime(kind),
                cost: board.gates[position].provider.price(of: kind).cost(of: estimate))
        }
        return strategy.order(measures).map { positions[$0] }
    }
}

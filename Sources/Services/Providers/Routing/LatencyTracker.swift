/// This node's running calls to a provider, and how long the provider's calls take on all nodes.
struct LatencyTracker: Sendable {
    struct RunningCall: Sendable {
        let number: UInt64
        let kind: ProviderGate.CallKind
        let start: ContinuousClock.Instant
        /// The tokens that the rate limit has reserved for it.
        let tokens: Int
        let isUnderSuspicion: Bool
        var hasContent = false
    }

    /// The median and the 95th percentile, as of the last report. Both are nil until enough calls have ended.
    private struct Percentiles: Sendable {
        private static let fewestCalls = 20

        var typical: Duration?
        var slow: Duration?

        init(_ window: LatencyWindow = LatencyWindow()) {
            guard window.count >= Self.fewestCalls else { return }
            typical = window.quantile(0.5)
            slow = window.quantile(0.95)
        }
    }

    /// A healthy model responds sooner, also one whose latency is not known yet.
    private static let longSilence = Duration.seconds(45)
    /// This node itself may stall for as long.
    private static let shortestHedge = Duration.milliseconds(100)

    /// The statistics of this node's calls.
    private(set) var own = ProviderFigures()
    /// Exact, while `own` has whole micro-dollars.
    private var totalCost = MicroUSD.zero
    /// The sum over the other nodes that report.
    var others = ProviderFigures()
    /// In the order of their numbers.
    private(set) var running: [RunningCall] = []
    private var lastNumber: UInt64 = 0
    /// The last response or first token.
    var lastResponse: ContinuousClock.Instant?
    private var responses = Percentiles()
    private var firstTokens = Percentiles()

    // MARK: Calls

    /// - Returns: the call's number.
    mutating func start(
        _ kind: ProviderGate.CallKind, tokens: Int, isUnderSuspicion: Bool, at now: ContinuousClock.Instant
    ) -> UInt64 {
        lastNumber += 1
        running.append(
            RunningCall(number: lastNumber, kind: kind, start: now, tokens: tokens, isUnderSuspicion: isUnderSuspicion))
        return lastNumber
    }

    mutating func receiveFirstToken(of number: UInt64, at now: ContinuousClock.Instant) {
        guard let position = position(of: number), !running[position].hasContent else { return }
        running[position].hasContent = true
        lastResponse = now
        own.firstContentTimes.add(now - running[position].start)
    }

    /// - Returns: nil if the call has ended before.
    mutating func end(_ number: UInt64, _ ending: ProviderGate.Ending, at now: ContinuousClock.Instant) -> RunningCall?
    {
        guard let position = position(of: number) else { return nil }
        let call = running.remove(at: position)
        switch ending {
        case .succeeded:
            own.completed += 1
            if call.kind == .unary { own.answerTimes.add(now - call.start) }
            lastResponse = now
        case .failed(let failure): if failure != .cancelled { own.failed += 1 }
        case .givenUp: break
        }
        return call
    }

    mutating func add(_ usage: TokenUsage?, _ cost: MicroUSD) {
        own.inputTokens += usage?.input ?? 0
        own.outputTokens += usage?.output ?? 0
        totalCost += cost
        own.costMicroUSD = totalCost.amount
    }

    private func position(of number: UInt64) -> Int? {
        var range = running.startIndex..<running.endIndex
        while let middle = range.isEmpty ? nil : range.lowerBound + range.count / 2 {
            let found = running[middle].number
            if found == number { return middle }
            range = found < number ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return nil
    }

    // MARK: Estimates

    /// Whether a call has waited longer than nearly all do, and no call has got a response since it started.
    func isStalled(at now: ContinuousClock.Instant) -> Bool {
        var oldest: RunningCall?
        for call in running.reversed() {
            if let lastResponse, call.start < lastResponse { break }
            if !call.hasContent { oldest = call }
        }
        guard let silent = oldest else { return false }
        return now - silent.start > (hedgeAfter(silent.kind) ?? Self.longSilence)
    }

    /// Whether a call that has run into its request's timeout is the provider's fault. A slow call is not, unless it has
    /// waited longer than any healthy call and no later call has got a response either.
    func hangs(since start: ContinuousClock.Instant, at now: ContinuousClock.Instant) -> Bool {
        now - start >= Self.longSilence && (lastResponse.map { $0 < start } ?? true)
    }

    /// The time after which a call may be hedged; nil until enough calls have ended.
    func hedgeAfter(_ kind: ProviderGate.CallKind) -> Duration? {
        percentiles(kind).slow.map { max($0, Self.shortestHedge) }
    }

    /// The median latency, raised by the share of calls that fail; nil until enough calls have ended.
    func expectedTime(_ kind: ProviderGate.CallKind) -> Duration? {
        guard let typical = percentiles(kind).typical else { return nil }
        let completed = max(1, own.completed + others.completed)
        return typical * (completed + own.failed + others.failed) / completed
    }

    private func percentiles(_ kind: ProviderGate.CallKind) -> Percentiles {
        switch kind {
        case .unary: responses
        case .stream: firstTokens
        // Embeddings are fast, so they are neither hedged nor ordered by latency.
        case .embeddings: Percentiles()
        }
    }

    /// Called for each report to the other nodes.
    mutating func refresh() {
        own.inFlight = running.count
        responses = Percentiles(own.answerTimes + others.answerTimes)
        firstTokens = Percentiles(own.firstContentTimes + others.firstContentTimes)
    }

    /// Drops the percentiles until the next report, because another configuration may use another model.
    mutating func forgetPercentiles() {
        responses = Percentiles()
        firstTokens = Percentiles()
    }

    mutating func rotateWindows() {
        own.answerTimes.rotate()
        own.firstContentTimes.rotate()
    }
}

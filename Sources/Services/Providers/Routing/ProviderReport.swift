/// What a node tells the others about its calls. Lost without harm: every report holds all that the ones before it held.
public struct ProviderReport: Sendable, Hashable, Codable {
    /// Of the node that sends it.
    public var boot: UInt64
    public var sightings: [ProviderSighting]

    /// There is nothing to tell.
    public var isEmpty: Bool { sightings.isEmpty }
}

/// What one run of one node has seen of a provider.
public struct ProviderSighting: Sendable, Hashable, Codable {
    var provider: ProviderID
    /// Of the circuit under which `counts` were made.
    var epoch: UInt64
    var counts: BreakerTally.Counts
    var demand: Demand
    var figures: ProviderFigures
}

/// What a node would use of a provider's limits if it had them for itself.
struct Demand: Sendable, Hashable, Codable {
    var concurrentRequests = 0
    /// Requests under way.
    var inFlight = 0
    var requestsPerMinute = 0
    var tokensPerMinute = 0
}

/// Calls to one provider: of one node since it started, or added up.
public struct ProviderFigures: Sendable, Hashable, Codable {
    public internal(set) var completed = 0
    public internal(set) var failed = 0
    public internal(set) var inFlight = 0
    public internal(set) var inputTokens = 0
    public internal(set) var outputTokens = 0
    /// Millionths of a US dollar.
    public internal(set) var costMicroUSD: Int64 = 0
    /// Whole answers, of the last minutes.
    public internal(set) var answerTimes = LatencyWindow()
    /// To the first word of a stream, of the last minutes.
    public internal(set) var firstContentTimes = LatencyWindow()

    public init() {}

    mutating func add(_ other: ProviderFigures) {
        completed += other.completed
        failed += other.failed
        inFlight += other.inFlight
        inputTokens += other.inputTokens
        outputTokens += other.outputTokens
        costMicroUSD += other.costMicroUSD
        answerTimes = answerTimes + other.answerTimes
        firstContentTimes = firstContentTimes + other.firstContentTimes
    }
}

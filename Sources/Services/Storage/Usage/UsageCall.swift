import Digests
public import Telemetry

/// The attributes by which calls are grouped. An empty text stands for none.
public struct UsageSeries: Sendable, Hashable {
    public var tenant = ""
    public var user = ""
    public var key = ""
    public var team = ""
    public var agent = ""
    public var model = ""
    public var provider = ""
    public var status = ""
    /// Sorted, and without commas.
    public var tags: [String] = []
    /// The version of the worker that made the call.
    public var version = ""

    public init() {}

    /// In the order of the table's columns, without the version, whose column came later.
    var texts: [String] {
        [tenant, user, key, team, agent, model, provider, status, tags.joined(separator: ",")].map(\.storable)
    }

    /// Equal on all nodes, so that a write needs no lookup.
    var id: Int64 {
        let parts = version.isEmpty ? texts : texts + [version]
        return Digest.sha256(Array(parts.joined(separator: "\0").utf8)).prefix(8).reduce(0) { $0 << 8 | Int64($1) }
    }
}

/// The cost and the tokens of one call or of many.
public struct UsageAmounts: Sendable, Equatable {
    public var costMicroUSD: Int64 = 0
    public var inputTokens: Int64 = 0
    public var outputTokens: Int64 = 0
    public var cachedInputTokens: Int64 = 0
    public var cacheWriteTokens: Int64 = 0
    public var reasoningTokens: Int64 = 0
    /// The exact cost minus `costMicroUSD`, in millionths of a micro-dollar.
    public var costRemainder: Int64 = 0
    public var estimatedCalls: Int64 = 0
    /// The cost of the estimated calls.
    public var estimatedMicroUSD: Int64 = 0
    public var estimatedRemainder: Int64 = 0
    public var unpricedCalls: Int64 = 0
    public var audioInputTokens: Int64 = 0
    public var audioOutputTokens: Int64 = 0

    public init() {}

    mutating func add(_ other: UsageAmounts) {
        costMicroUSD += other.costMicroUSD
        inputTokens += other.inputTokens
        outputTokens += other.outputTokens
        cachedInputTokens += other.cachedInputTokens
        cacheWriteTokens += other.cacheWriteTokens
        reasoningTokens += other.reasoningTokens
        costRemainder += other.costRemainder
        estimatedCalls += other.estimatedCalls
        estimatedMicroUSD += other.estimatedMicroUSD
        estimatedRemainder += other.estimatedRemainder
        unpricedCalls += other.unpricedCalls
        audioInputTokens += other.audioInputTokens
        audioOutputTokens += other.audioOutputTokens
    }

    /// Moves the whole micro-dollars of a sum of remainders to `costMicroUSD`.
    mutating func normalize() {
        let whole = Int64((Double(costRemainder) / 1e6 + 0.5).rounded(.down))
        costMicroUSD += whole
        costRemainder -= whole * 1_000_000
    }
}

/// A row of the usage ledger.
public struct UsageCall: Sendable {
    /// Unique, and the order of the ledger.
    public struct Position: Sendable, Equatable {
        public let ended: WallTime
        public let id: Int64

        public init(ended: WallTime, id: Int64) {
            self.ended = ended
            self.id = id
        }
    }

    public let position: Position
    public var series = UsageSeries()
    public var amounts = UsageAmounts()
    public var latencyMilliseconds: Int64 = 0
    public var taskID: String?
    /// The keyed digest of the customer; empty for none. Reads leave it out.
    public var customer = ""
    /// Empty for the standard tier.
    public var serviceTier = ""
    public var providerRequestID = ""

    public init(at position: Position) { self.position = position }
}

/// The sums of some calls.
public struct UsageGroup: Sendable {
    /// Nil for the calls that lack the attribute, and for the total.
    public var name: String?
    public var calls: Int64 = 0
    public var failedCalls: Int64 = 0
    public var amounts = UsageAmounts()
}

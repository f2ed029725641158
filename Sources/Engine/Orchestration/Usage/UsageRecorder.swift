public import ClusterState
public import Logging
public import Providers
public import Storage
public import Telemetry

/// Takes this node's model calls to the usage ledger in PostgreSQL, in batches and never through the log.
public struct UsageRecorder: Sendable {
    private static let batchInterval = Duration.milliseconds(250)

    private let writer: BufferedWriter<UsageBuffer>
    private let store: UsageStore?
    private let state: @Sendable () -> ClusterState
    private let written: Counter

    /// - Parameter store: nil without PostgreSQL.
    public init(
        router: ProviderRouter, store: UsageStore?, bufferCalls: Int, state: @escaping @Sendable () -> ClusterState,
        clock: @escaping @Sendable () -> WallTime, registry: MetricsRegistry, logger: Logger
    ) {
        self.store = store
        self.state = state
        written = registry.counter(
            "amas_usage_written_total", help: "Model calls that this node has written to the usage ledger.")
        let dropped = registry.counter(
            "amas_usage_dropped_total",
            help: "Model calls that are missing from the usage ledger because this node's buffer was full.")
        let writer = BufferedWriter(
            UsageBuffer(capacity: bufferCalls),
            settings: .init(rows: "model calls", destination: "the usage ledger", batchInterval: Self.batchInterval),
            dropped: dropped, logger: logger)
        self.writer = writer
        registry.gauge(
            "amas_usage_buffered_calls", help: "Model calls that this node has not written to the usage ledger yet.",
            sampledBy: { Double(writer.read(\.count)) })
        let estimated = registry.counter(
            "amas_usage_estimated_total", help: "Model calls that this node has booked at an estimate.")
        let unpriced = registry.counter(
            "amas_usage_unpriced_total", help: "Model calls that this node has booked at zero for lack of a price.")
        let hasLedger = store != nil
        router.observeUsage { record in
            if record.isEstimate { estimated.increment(by: 1) }
            if record.isUnpriced { unpriced.increment(by: 1) }
            guard hasLedger else { return }
            // The router knows only the system clock, and retention deletes by this time.
            var stamped = record
            stamped.ended = clock()
            writer.add { [stamped] in $0.add(stamped) }
        }
    }

    /// Writes until it is cancelled, and then once more.
    public func run() async {
        guard let store else { return }
        await writer.run { calls throws(StorageError) in
            guard state().keepsUsage, let cluster = ClusterIdentity(state()) else { throw .notMigrated }
            var batch = UsageBatch()
            for call in calls { batch.append(UsageCall(call.record, id: call.id)) }
            try await store.write(batch, of: cluster)
            written.increment(by: batch.count)
        }
    }
}

extension UsageCall {
    fileprivate init(_ record: UsageRecord, id: Int64) {
        self.init(at: Position(ended: record.ended, id: id))
        series.tenant = record.account.tenant
        series.user = record.account.principal
        series.key = record.account.keyID ?? ""
        series.model = record.model
        series.provider = record.provider.text
        series.status = record.status
        if let attribution = record.account.attribution {
            series.team = attribution.team ?? ""
            series.agent = attribution.step?.agent ?? ""
            series.version = attribution.step?.version ?? ""
            series.tags = attribution.tags
            taskID = attribution.step?.taskID
            customer = attribution.step?.customer ?? ""
        }
        latencyMilliseconds = Int64(record.latency / .milliseconds(1))
        providerRequestID = record.requestID ?? ""
        guard let usage = record.usage else { return }
        func count(_ tokens: Int?) -> Int64 { Int64(Int32(clamping: tokens ?? 0)) }
        amounts.costMicroUSD = record.cost.amount
        amounts.costRemainder = record.cost.remainder
        amounts.inputTokens = count(usage.input)
        amounts.outputTokens = count(usage.output)
        amounts.cachedInputTokens = count(usage.cachedInput)
        amounts.cacheWriteTokens = count(usage.cacheWrite)
        amounts.reasoningTokens = count(usage.reasoning)
        amounts.audioInputTokens = count(usage.audioInput)
        amounts.audioOutputTokens = count(usage.audioOutput)
        amounts.unpricedCalls = record.isUnpriced ? 1 : 0
        serviceTier = usage.tier?.rawValue ?? ""
        guard record.isEstimate else { return }
        amounts.estimatedCalls = 1
        amounts.estimatedMicroUSD = record.cost.amount
        amounts.estimatedRemainder = record.cost.remainder
    }
}

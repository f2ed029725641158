public import ClusterState
public import Logging
public import Providers
public import Storage
public import Telemetry

/// Takes this node's model calls to the usage ledger in PostgreSQL, in batches and never through the log.
public struct UsageRecorder: Sendable {
    private static let batchCalls = 5_000
    private static let batchInterval = Duration.milliseconds(250)
    private static let retryInterval = Duration.seconds(1)

    /// The calls that were taken from the router and are not written yet.
    private struct Backlog {
        /// A batch never changes, so that a repeated write counts once.
        var batches: [UsageBatch] = []
        /// Starts at random, so that nodes need not agree on IDs.
        var nextID = Int64.random(in: 0..<1 << 62)

        var count: Int { batches.reduce(0) { $0 + $1.count } }
    }

    private let router: ProviderRouter
    private let store: UsageStore?
    private let state: @Sendable () -> ClusterState
    private let written: Counter
    private let dropped: Counter
    private let buffered: Gauge
    private let logger: Logger

    /// - Parameter store: nil without PostgreSQL.
    public init(
        router: ProviderRouter, store: UsageStore?, bufferCalls: Int, state: @escaping @Sendable () -> ClusterState,
        registry: MetricsRegistry, logger: Logger
    ) {
        self.router = router
        self.store = store
        self.state = state
        self.logger = logger
        written = registry.counter(
            "amas_usage_written_total", help: "Model calls that this node has written to the usage ledger.")
        dropped = registry.counter(
            "amas_usage_dropped_total",
            help: "Model calls that are missing from the usage ledger because this node's buffer was full.")
        buffered = registry.gauge(
            "amas_usage_buffered_calls", help: "Model calls that this node has not written to the usage ledger yet.")
        if store != nil { router.recordUsage(capacity: bufferCalls) }
    }

    /// Writes until it is cancelled, and then once more.
    public func run() async {
        guard let store else { return }
        var backlog = Backlog()
        while !Task.isCancelled {
            try? await Task.sleep(for: backlog.batches.isEmpty ? Self.batchInterval : Self.retryInterval)
            if backlog.batches.isEmpty { take(into: &backlog) }
            await write(&backlog, to: store)
            report(backlog)
        }
        // In a task of its own, because this one is cancelled.
        await Task { [backlog] in
            var rest = backlog
            take(into: &rest)
            await write(&rest, to: store)
            guard rest.count > 0 else { return }
            logger.warning("model calls are missing from the usage ledger", metadata: ["calls": "\(rest.count)"])
        }.value
    }

    private func take(into backlog: inout Backlog) {
        let records = router.takeUsage()
        for start in stride(from: 0, to: records.count, by: Self.batchCalls) {
            var batch = UsageBatch()
            for record in records[start...].prefix(Self.batchCalls) {
                batch.append(UsageCall(record, id: backlog.nextID))
                backlog.nextID += 1
            }
            backlog.batches.append(batch)
        }
    }

    private func write(_ backlog: inout Backlog, to store: UsageStore) async {
        while let batch = backlog.batches.first, state().keepsUsage, let cluster = ClusterIdentity(state()) {
            do throws(StorageError) {
                try await store.write(batch, of: cluster)
            } catch {
                // The projector reports an outage.
                let level: Logger.Level = if case .failed = error { .warning } else { .debug }
                logger.log(level: level, "cannot write the usage ledger to PostgreSQL", metadata: ["error": "\(error)"])
                return
            }
            backlog.batches.removeFirst()
            written.increment(by: batch.count)
        }
    }

    private func report(_ backlog: Backlog) {
        let buffer = router.usageBufferCounts
        buffered.set(backlog.count + buffer.waiting)
        let lost = buffer.dropped - Int(dropped.total)
        guard lost > 0 else { return }
        dropped.increment(by: lost)
        logger.warning("model calls are missing from the usage ledger", metadata: ["calls": "\(lost)"])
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
            series.tags = attribution.tags
            taskID = attribution.step?.taskID
        }
        latencyMilliseconds = Int64(record.latency / .milliseconds(1))
        guard let usage = record.usage else { return }
        func count(_ tokens: Int?) -> Int64 { Int64(Int32(clamping: tokens ?? 0)) }
        amounts.costMicroUSD = record.cost.amount
        amounts.inputTokens = count(usage.input)
        amounts.outputTokens = count(usage.output)
        amounts.cachedInputTokens = count(usage.cachedInput)
        amounts.cacheWriteTokens = count(usage.cacheWrite)
        amounts.reasoningTokens = count(usage.reasoning)
    }
}

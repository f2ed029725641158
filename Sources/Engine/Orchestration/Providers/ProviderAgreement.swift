import ClusterState
public import Egress
import FoundationEssentials
public import Logging
public import Providers
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization
import TextEncoding
import Threads

/// Makes the provider routers of all nodes act as one.
///
/// Each node tells the others what it sees, beside the log: that is quick, and lost without harm. What is decided goes through the log:
/// the leader proposes that a circuit opens, apply says who probes it, and every router follows the state.
public final class ProviderAgreement: Sendable {
    public let router: ProviderRouter
    private let cluster: Cluster
    private let logger: Logger
    private let budgets: BudgetAgreement
    private let outcomes: AsyncStream<Void>
    private let noteChange: AsyncStream<Void>.Continuation
    private let state = Mutex(State())

    private struct State {
        var duties: [Task<Void, Never>] = []
        var token: ObserverToken?
        /// The state that the router follows.
        var followed = LogIndex.zero
        /// Epochs of the leases that this node has begun to use.
        var probes: [ProviderID: UInt64] = [:]
        /// Openings that were proposed and do not show yet.
        var proposed: [ProviderID: ContinuousClock.Instant] = [:]
    }

    /// The client's policy must list every provider's endpoint.
    /// - Parameters:
    ///   - outgoing: every request passes here before it leaves for a provider.
    ///   - observe: see ``ProviderRouter/Hooks/observe``.
    public init(
        _ providers: [ProviderConfiguration], settings: RouterSettings, cluster: Cluster, client: EgressClient,
        outgoing: @escaping @Sendable (ChatRequest, ProviderID) throws(ProviderFailure) -> ChatRequest = {
            (request, _) throws(ProviderFailure) in request
        }, acceptsOpaqueContent: @escaping @Sendable (ProviderID) -> Bool = { _ in true },
        observe: @escaping @Sendable (RouterEvent) -> Void = { _ in }, logger: Logger
    ) {
        self.cluster = cluster
        self.logger = logger
        // A signal says only that there is news: many that come at once are one.
        let (outcomes, signal) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        self.outcomes = outcomes
        let (wakeUps, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        let (changes, noteChange) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        self.noteChange = noteChange
        let identity = cluster.identity
        router = ProviderRouter(
            providers, settings: settings, run: NodeRun(node: identity.node.rawValue, boot: identity.boot.rawValue),
            client: client,
            hooks: .init(
                outgoing: outgoing, acceptsOpaqueContent: acceptsOpaqueContent,
                spendingLog: { ReplicatedSpending(of: cluster) }, budgetIsAwaited: { wake.yield() },
                spendingChanged: { noteChange.yield() },
                notice: { notice in
                    switch notice {
                    case .outcome: signal.yield()
                    case .keyLimited(let provider, let key, let wait): cluster.limit(provider, key: key, wait)
                    case .keyRefused(let provider, let key, let problem, let text):
                        cluster.disable(provider, key: key, problem, text)
                    case .keyAccepted(let provider, let key): cluster.enable(provider, key: key)
                    }
                }, observe: observe), logger: logger)
        budgets = BudgetAgreement(
            router: router, cluster: cluster, logger: logger, wakeUps: wakeUps, wake: wake, changes: changes)
        budgets.recoverSpending()
    }

    public func start() {
        cluster.subscribe(.providers) { [weak self] node, bytes in
            // What this node says of itself its own router knows.
            guard let self, node != cluster.identity.node,
                let report = try? JSONDecoder().decode(ProviderReport.self, from: Data(bytes))
            else { return }
            router.receive(report, from: node.rawValue)
            openCircuits()
        }
        let token = cluster.observe { [weak self] batch in
            // Who comes or goes shares the limits.
            let isNews =
                batch.isRestored
                || batch.applied.contains { applied in
                    !applied.changedProviders.isEmpty || applied.events.contains { $0.kind == .memberChanged }
                }
            if isNews { self?.follow(batch.state) }
            self?.noteChange.yield()
        }
        noteChange.yield()
        follow(cluster.state)
        let duties = [
            Task { [weak self, outcomes] in
                for await _ in outcomes {
                    self?.tell()
                    try? await Task.sleep(for: Self.shortestPause)
                }
            },
            Task { [weak self] in
                while !Task.isCancelled {
                    self?.tell()
                    try? await Task.sleep(untilNextMultipleOf: Self.interval)
                }
            },
            Task { [budgets] in await budgets.run() },
            Task { [router, cluster] in
                while !Task.isCancelled {
                    router.maintainKeys(canEnable: cluster.canEnableKeys)
                    try? await Task.sleep(untilNextMultipleOf: Self.interval)
                }
            },
        ]
        state.withLock { state in
            state.token = token
            state.duties = duties
        }
    }

    /// Writes what was spent into the log, as far as that is possible now.
    public func stop() async {
        let (token, duties) = state.withLock { ($0.token, $0.duties) }
        if let token { cluster.remove(token) }
        for duty in duties { duty.cancel() }
        for duty in duties { await duty.value }
        await budgets.stop()
    }

    private static let interval = Duration.seconds(1)
    /// Between two reports of news: a provider that fails a thousand times a second is told of a hundred times.
    private static let shortestPause = Duration.milliseconds(10)

    private func tell() {
        let report = router.report()
        if !report.isEmpty, let bytes = try? JSONEncoder().encode(report) {
            cluster.broadcast(.providers, [UInt8](bytes))
        }
        openCircuits()
    }

    // MARK: Circuits

    /// The leader's part. Proposed again until it shows.
    private func openCircuits() {
        guard cluster.leads else { return }
        let trips = router.trips
        guard !trips.isEmpty else { return }
        let now = ContinuousClock.now
        let pause = Duration.milliseconds(cluster.configuration.limits.repeatMilliseconds)
        for trip in trips {
            let isDue = state.withLock { state in
                if let last = state.proposed[trip.provider], now - last < pause { return false }
                state.proposed[trip.provider] = now
                return true
            }
            if isDue { cluster.proposeOnce(.breakerOpened(BreakerOpened(trip, router.policy))) }
        }
    }

    /// On the thread that applies, and once on that which starts: what comes second may be older.
    func follow(_ state: ClusterState) {
        let nodes = state.nodes.filter { $0.status != .left }.map(\.id.rawValue)
        let standings = state.providerStandings(at: .now)
        let isNewest = self.state.withLock { own in
            guard state.index >= own.followed else { return false }
            own.followed = state.index
            router.follow(standings, nodes: nodes)
            return true
        }
        guard isNewest else { return }
        let identity = cluster.identity
        for provider in state.providers {
            guard let lease = provider.probe, lease.node == identity.node, lease.boot == identity.boot else { continue }
            let id = ProviderID(provider.id)
            let isNews = self.state.withLock { state in
                guard state.probes[id] != lease.epoch.rawValue else { return false }
                state.probes[id] = lease.epoch.rawValue
                return true
            }
            if isNews { Task { await probe(id, lease.epoch) } }
        }
    }

    private func probe(_ id: ProviderID, _ epoch: Epoch) async {
        let failure = await router.probe(id)
        logger.notice(
            "provider probed",
            metadata: [
                "provider": "\(id)", "outcome": "\(failure?.kind ?? "completed")", "error": "\(failure?.detail ?? "")",
            ])
        do throws(RequestError) {
            let outcome = try await cluster.propose(
                .probeEnded(
                    .with {
                        $0.providerID = id.text
                        $0.epoch = epoch.rawValue
                        $0.succeeded = failure == nil
                        $0.message = (failure?.detail ?? "").cut(toBytes: Self.messageBytes)
                    }))
            if case .rejected(let reason) = outcome {
                logger.info("provider probe result rejected", metadata: ["provider": "\(id)", "reason": "\(reason)"])
            }
        } catch {
            // The lease passes on when its time is up.
            logger.info("provider probe result not committed", metadata: ["provider": "\(id)", "error": "\(error)"])
        }
    }

    /// Of a provider's words in the log: what its commands take.
    static let messageBytes = 300
}

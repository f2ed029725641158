public import ClusterState
public import Logging
public import Raft
public import RaftServer
import SwiftProtobuf
import Synchronization
import Threads

/// The cluster as the rooms above see it: one state to read, one way to propose, whoever leads.
///
/// Made by `open`, which blocks on the disk; then `start`, and at the end `stop`. Everything else may be called from anywhere.
/// `Cluster+Requests` proposes and reads, `Cluster+Duties` is what a node does for the cluster by itself.
public final class Cluster: Sendable {
    public let configuration: ClusterConfiguration
    let server: RaftServer<ClusterMachine>
    let machine: ClusterMachine
    let watch: StandingWatch
    let waiters: TaskWaiters
    let sessionGate: SessionGate
    let pendingCosts: PendingCosts
    let pendingSpending: PendingSpending
    let waitingClaims = WaitingClaims()
    let rollbackGate = RollbackGate()
    let pace = DutyPace()
    let contact = LeaderContact()
    let hashes: Mutex<HashExchange>
    let hashPace = Mutex(HashReportPace())
    let reports = MemberReports()
    let refusals: Refusals
    let returning: ReturningMembers
    let addresses: AddressBook
    let reconciliation = Reconciliation()
    let keyrings = Mutex(KeyringCoverage())
    let hooks: Hooks
    let logger: Logger
    private let observers: Observers
    private let bus: EphemeralBus
    private let ticker: Ticker
    private let condition = Mutex(Condition())

    private struct Condition {
        var isDraining = false
        var isToldToLeave = false
        var hasToldOfDistrust = false
        var catchUp: CatchUpLatch = CatchUpLatch()
        var isWithdrawn = false
    }

    /// What the process must do, or wants to know, that is not the cluster's own business.
    public struct Hooks: Sendable {
        /// The disk has failed; must end the process.
        public var failed: @Sendable (String) -> Never
        /// This node can never take part with the data folder that it has; the process should end. May be called again.
        public var excluded: @Sendable (_ reason: String) -> Void
        /// What this node has on disk is no good (`RaftServerConfiguration.replaceFolder`); it has halted.
        public var distrusted: @Sendable (_ reason: String) -> Void
        /// This node shall be a member no more: its clients and tasks should go, and then it should `withdraw`.
        public var leaving: @Sendable () -> Void
        /// After `leaving`: it shall be a member after all. One that has withdrawn serves again when it is started anew.
        public var staying: @Sendable () -> Void
        public var standingChanged: @Sendable (Standing) -> Void
        public var snapshot: @Sendable (SnapshotOperation, _ succeeded: Bool) -> Void
        public var logSynced: @Sendable (_ microseconds: UInt64) -> Void
        public var applied: @Sendable (LogIndex, _ microseconds: UInt64) -> Void
        public var answered: @Sendable (RequestKind, _ microseconds: UInt64, RequestError?) -> Void

        public init(
            failed: @escaping @Sendable (String) -> Never, excluded: @escaping @Sendable (String) -> Void = { _ in },
            distrusted: @escaping @Sendable (String) -> Void = { _ in },
            leaving: @escaping @Sendable () -> Void = {}, staying: @escaping @Sendable () -> Void = {},
            standingChanged: @escaping @Sendable (Standing) -> Void = { _ in },
            snapshot: @escaping @Sendable (SnapshotOperation, Bool) -> Void = { _, _ in },
            logSynced: @escaping @Sendable (UInt64) -> Void = { _ in },
            applied: @escaping @Sendable (LogIndex, UInt64) -> Void = { _, _ in },
            answered: @escaping @Sendable (RequestKind, UInt64, RequestError?) -> Void = { _, _, _ in }
        ) {
            self.failed = failed
            self.excluded = excluded
            self.distrusted = distrusted
            self.leaving = leaving
            self.staying = staying
            self.standingChanged = standingChanged
            self.snapshot = snapshot
            self.logSynced = logSynced
            self.applied = applied
            self.answered = answered
        }
    }

    /// Recovers the node from its folder. Blocks.
    public convenience init(
        _ configuration: ClusterConfiguration, hooks: Hooks, logger: Logger
    ) throws(ServerStartError) {
        try self.init(
            configuration, hooks: hooks, logger: logger,
            initial: ClusterState(supporting: configuration.server.machineVersionMax))
    }

    /// - Parameter initial: the state before the first entry: the same on every node, or they will differ.
    init(
        _ configuration: ClusterConfiguration, hooks: Hooks, logger: Logger, initial: ClusterState
    ) throws(ServerStartError) {
        self.configuration = configuration
        self.logger = logger
        hashes = Mutex(HashExchange(node: configuration.server.node))
        let observers = Observers()
        let machine = ClusterMachine(observers: observers, initial: initial)
        let (bus, watch, waiters) = (EphemeralBus(), StandingWatch(), TaskWaiters())
        (self.observers, self.machine, self.bus, self.watch, self.waiters) = (observers, machine, bus, watch, waiters)
        let ticker = Ticker()
        self.ticker = ticker
        let (refusals, returning) = (Refusals(), ReturningMembers())
        addresses = AddressBook(configured: configuration.server.peers, logged: { machine.loggedAddress(of: $0) })
        (self.refusals, self.returning, self.hooks) = (refusals, returning, hooks)
        server = try RaftServer.open(
            configuration.server, machine: machine,
            callbacks: RaftServerCallbacks(
                isKnown: { peer in
                    let isConfigured = configuration.server.peers[peer.node] != nil
                    let verdict = machine.verdict(on: peer, isConfigured: isConfigured)
                    // Who is still reading the log knows of the past only: it keeps out whom that does, and does not say for good.
                    guard machine.hasRecovered || verdict == .accepted else { return .unknownNode }
                    return switch verdict {
                    case .accepted: .accepted
                    case .unknownNode: .unknownNode
                    case .removed: .removed
                    case .formerGeneration: .formerGeneration
                    case .otherFolder(let recorded): returning.judge(peer, recorded: recorded)
                    }
                },
                standingChanged: {
                    watch.changed($0)
                    hooks.standingChanged($0)
                    ticker.wake()
                },
                linkChanged: {
                    watch.linkChanged($0, $1)
                    refusals.linkChanged($0, $1)
                    ticker.wake()
                },
                ephemeral: { bus.received($1, from: $0) },
                logSynced: hooks.logSynced, applied: hooks.applied, answered: hooks.answered,
                snapshot: hooks.snapshot, failed: hooks.failed),
            logger: logger)
        sessionGate = SessionGate(limits: configuration.server.limits)
        pendingCosts = PendingCosts(
            dataDirectory: configuration.server.folder, boot: server.identity.boot.rawValue, logger: logger)
        pendingSpending = PendingSpending(dataDirectory: configuration.server.folder, logger: logger)
        let session = Envelope.Session(node: server.identity.node, boot: server.identity.boot)
        machine.session = session
        _ = observers.add { waiters.notify($0) }
        _ = observers.add { [sessionGate] in sessionGate.observe($0.state, session) }
        _ = observers.add { Self.reportRefusals(in: $0, logger) }
        _ = observers.add { _ in ticker.wake() }
    }

    /// Nobody waits for the outcome of a command outside a session: a refusal would otherwise go unseen.
    private static func reportRefusals(in batch: AppliedBatch, _ logger: Logger) {
        for applied in batch.applied where applied.session == nil {
            switch applied.outcome {
            case .done, .task, .replayed, .batch, .rejected(.stale), .rejected(.clusterExists): continue
            case .rejected(let reason):
                logger.warning(
                    "command rejected",
                    metadata: ["index": .stringConvertible(applied.index.rawValue), "reason": "\(reason)"])
            }
        }
    }

    // MARK: Life

    /// Opens the links and takes up the duties of a member. Returns at once; `status` tells when the node is ready.
    /// - Returns: where the other members reach this node.
    @discardableResult
    public func start() async throws(ServerStartError) -> PeerAddress {
        for (topic, isConfirmed) in [(EphemeralTopic.stateHash, false), (.confirmedHash, true)] {
            bus.subscribe(topic) { [weak self] node, bytes in
                self?.receiveHashReport(bytes, from: node, isConfirmed: isConfirmed)
            }
        }
        bus.subscribe(.claims) { [waitingClaims] _, bytes in waitingClaims.receive(bytes) }
        bus.subscribe(.members) { [weak self] node, bytes in self?.receiveMemberReport(bytes, from: node) }
        bus.subscribe(.transferLeadership) { [weak self] node, bytes in self?.receiveTransferRequest(bytes, from: node)
        }
        let address = try await server.start()
        let isTicking = ticker.start("amas-member") { [self] in tick($0) }
        precondition(isTicking, "cannot create the thread amas-member")
        bookRecoveredCosts()
        return address
    }

    /// Takes no new tasks from now on; what runs goes on. `status` says so, and why the node is not ready.
    public func drain() {
        condition.withLock { $0.isDraining = true }
        performDuties()
    }

    /// Says goodbye, and takes part in the consensus alone from now on: until the others have changed their configuration, they
    /// may need this node's vote. What waits fails.
    public func withdraw() {
        condition.withLock {
            $0.isDraining = true
            $0.isWithdrawn = true
        }
        sessionGate.shut(.stopped(reason: "the node was removed"))
        performDuties()
    }

    /// Says goodbye, so that what is still assigned here moves at once; hands over leadership if it is held; then closes
    /// everything. What waits fails.
    public func stop() async {
        condition.withLock { $0.isDraining = true }
        ticker.stop()
        sessionGate.shut(.stopped(reason: "the node is stopping"))
        async let saved: Void = pendingCosts.saveAll()
        await leave()
        await server.stop()
        await saved
    }

    // MARK: What is known

    public var identity: ServerIdentity { server.identity }
    /// The state after the last batch applied here: an immutable value, cheap to take.
    public var state: ClusterState { machine.state }
    /// Whether the log has opened the session of this run of the node: it did so behind everything that was accepted before, so the
    /// state is no older than the start. Before that it is whatever part of the log has been applied so far, and not to be shown.
    public var hasRecovered: Bool { machine.hasRecovered }
    func hasRecovered(_ state: ClusterState) -> Bool { machine.hasRecovered(state) }
    public var isDraining: Bool { condition.withLock { $0.isDraining } }
    var isWithdrawn: Bool { condition.withLock { $0.isWithdrawn } }

    func hasCaughtUp(lag: UInt64) -> Bool { condition.withLock { $0.catchUp.observe(lag: lag) } }

    func tellOfDistrust(_ halted: StateMachineHalt) {
        guard halted.isOfFolder else { return }
        let isNews = condition.withLock { condition in
            defer { condition.hasToldOfDistrust = true }
            return !condition.hasToldOfDistrust
        }
        if isNews { hooks.distrusted(halted.reason) }
    }

    func tellWhetherToLeave(_ state: ClusterState) {
        // Who is added under an id that was in use comes across the removal of its predecessor while it catches up.
        if let folder = state.folder(of: identity.node), folder != identity.incarnation { return }
        let shallLeave = state.shallLeave(identity.node)
        // One that is no member any more does not stay.
        guard shallLeave || state.member(identity.node) != nil else { return }
        let isNews = condition.withLock { condition in
            defer { condition.isToldToLeave = shallLeave }
            return condition.isToldToLeave != shallLeave
        }
        guard isNews else { return }
        if shallLeave { hooks.leaving() } else { hooks.staying() }
    }
    /// This node's standing, then every change of it.
    public var standings: AsyncStream<Standing> { watch.changes() }
    public var outstandingProposals: Int { server.outstandingProposals }
    public var outstandingProposalBytes: Int { server.outstandingProposalBytes }
    /// Proposals and linearizable reads of this node without an answer.
    public var outstandingRequests: Int { server.outstandingProposals + server.outstandingReads }
    /// Why this node was taken out of the cluster's work: then it serves, executes and projects nothing. Nil while it takes part.
    public var halted: StateMachineHalt? { server.status?.halted }

    /// No word from a leader for so long that this node may have been replaced: nothing is begun here, and what runs is stopped
    /// (`design/state.md` 16). The same holds while its log may have been rolled back.
    public var isFenced: Bool {
        guard let status = server.status, status.halted == nil else { return true }
        contact.observe(status)
        guard reasonToHoldWork == nil else { return true }
        guard let silence = contact.silence() else { return true }
        return silence >= .milliseconds(configuration.limits.detectionMilliseconds)
    }

    /// For how long this node has heard no leader or, as the leader, no quorum. Nil if it never has since its start.
    public var silence: Duration? { contact.silence() }

    /// The highest index at which a quorum is known to have the same state. Grows on every node; a projector goes no further.
    public var confirmedIndex: LogIndex {
        guard let status = server.status else { return .zero }
        let applied = state.index
        return hashes.withLock { $0.confirmed(applied: applied, voters: status.membership) }
    }

    /// Calls `handler` with every batch from now on, in log order, on the thread that applies: it must not wait.
    public func observe(_ handler: @escaping @Sendable (AppliedBatch) -> Void) -> ObserverToken {
        observers.add(handler)
    }
    public func remove(_ token: ObserverToken) { observers.remove(token) }

    /// Sends bytes to every reachable member and to the subscribers here, without a promise of arrival.
    public func broadcast(_ topic: EphemeralTopic, _ bytes: [UInt8]) {
        let frame = EphemeralBus.frame(topic, bytes)
        for node in addresses.current.keys where node != identity.node {
            server.sendEphemeral(frame, to: node)
        }
        bus.deliver(topic, bytes, from: identity.node)
    }

    public func subscribe(_ topic: EphemeralTopic, _ handler: @escaping @Sendable (NodeID, [UInt8]) -> Void) {
        bus.subscribe(topic, handler)
    }
}

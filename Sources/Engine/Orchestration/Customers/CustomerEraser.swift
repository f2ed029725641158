import ClusterState
import Raft
import RaftServer
import Secrets
public import Storage
import SwiftProtobuf
public import Telemetry

/// On the leader, deletes the data of the customers that are being erased, and reports when none is left. It keeps no
/// progress: each pass looks at what is still there, so a new leader goes on from the same point.
public struct CustomerEraser: Sendable {
    private static let interval = Duration.milliseconds(100)
    /// The interval of an erasure that is waiting for another task or for an operator.
    private static let slowInterval = Duration.seconds(2)
    private static let quickPasses = 100
    private static let conversationsPerPass = 256
    private static let tasksPerPass = 4_096

    private let cluster: Cluster
    private let files: FileStore
    private let store: ConversationStore?
    private let maintenance: Maintenance?
    private let finished: Counter
    private let tenant = Cluster.defaultTenant

    /// Both `store` and `maintenance` are nil without PostgreSQL.
    public init(
        cluster: Cluster, files: FileStore, store: ConversationStore?, maintenance: Maintenance?,
        registry: MetricsRegistry
    ) {
        self.cluster = cluster
        self.files = files
        self.store = store
        self.maintenance = maintenance
        finished = registry.counter(
            "amas_customer_erasures_total", help: "Erasures of customers that this node has finished as the leader.")
        registry.gauge(
            "amas_customer_erasures_running", help: "Erasures of customers that have not finished.",
            sampledBy: { [tenant] in Double(cluster.state.runningErasures(tenant: tenant).count) })
    }

    public var duty: LeaderDuty {
        LeaderDuty(
            name: "erase customers", wakesOn: { $0.hasRunningErasures(tenant: tenant) }, progress: [UInt64: Int]()
        ) {
            _, passes in
            let erasures = cluster.state.runningErasures(tenant: tenant)
            passes = Dictionary(
                erasures.map { ($0.startedRevision, passes[$0.startedRevision, default: 0] + 1) }, uniquingKeysWith: max
            )
            guard let fewest = passes.values.min() else { return .idle }
            // An erasure that fails must not hold up the others.
            var failure: (any Error)?
            for erasure in erasures {
                do { try await advance(erasure) } catch { failure = error }
            }
            if let failure { throw failure }
            return .sleep(fewest < Self.quickPasses ? Self.interval : Self.slowInterval)
        }
    }

    private func advance(_ erasure: CustomerErasure) async throws {
        let state = cluster.state
        guard state.isConversationArchiveReady else { return }
        guard store != nil || !state.conversationArchive.usesDatabase else {
            throw StorageError.unavailable(reason: "the cluster uses PostgreSQL, and this node has no postgres.url")
        }
        guard erasure.hasCounts else { return try await report(erasure, counts: count(erasure.customer, in: state)) }
        let hadTokens = try await endTokens(of: erasure.customer, in: state)
        let hadConversations = try await deleteConversations(of: erasure, in: state)
        let hadTasks = try await eraseTasks(of: erasure, in: state)
        guard !hadTokens, !hadConversations, !hadTasks, try await hasDrained(erasure, since: state) else { return }
        if files.isShared { try await files.erase(erasure.customer, tenant: tenant) }
        if let maintenance, let identity = ClusterIdentity(state) {
            // The search index has the words of deleted tasks until their changes are folded.
            while try await maintenance.fold(of: identity) >= Maintenance.foldBatch {}
        }
        try await report(erasure, counts: nil)
    }

    private func count(_ customer: Customer, in state: ClusterState) async throws -> ErasedCounts {
        let storedTasks = try await store?.taskIDs(of: customer, tenant: tenant, limit: nil, in: state) ?? []
        let tasks = Set(state.tasks(of: customer, tenant: tenant).map(\.id) + storedTasks)
        let stored = try await store?.conversationDigests(of: customer, tenant: tenant, in: state) ?? []
        let conversations = Set(state.conversations(of: customer, tenant: tenant).map(\.digest) + stored)
        let owners = Array(tasks) + conversations.map(\.description)
        var counts = ErasedCounts()
        counts.conversations = UInt64(conversations.count)
        counts.tasks = UInt64(tasks.count)
        counts.tokens = UInt64(state.tokenNames(of: customer, tenant: tenant).count)
        counts.files = UInt64(try await files.fileCount(of: customer, tenant: tenant, orOwners: owners))
        return counts
    }

    /// - Parameter counts: nil if the erasure has finished.
    private func report(_ erasure: CustomerErasure, counts: ErasedCounts?) async throws {
        var command = CustomerErasureReported()
        command.customer = erasure.customer
        command.startedRevision = erasure.startedRevision
        command.isFinished = counts == nil
        if let counts { command.counts = counts }
        let outcome = try await cluster.propose(.customerErasureReported(command), tenant: tenant)
        if command.isFinished, outcome == .done(count: 1) { finished.increment() }
    }

    // MARK: Deleting

    // Each of these returns whether it has found anything.

    private func endTokens(of customer: Customer, in state: ClusterState) async throws -> Bool {
        let names = Set(state.tokenNames(of: customer, tenant: tenant))
        try await propose(
            names.prefix(Self.conversationsPerPass).map { name in .conversationTokensEnded(.with { $0.name = name }) })
        return !names.isEmpty
    }

    private func deleteConversations(of erasure: CustomerErasure, in state: ClusterState) async throws -> Bool {
        let customer = erasure.customer
        var filter = ConversationFilter(tenant: tenant)
        filter.customer = customer.label
        filter.owner = customer.ownership
        let resident = state.conversations(of: customer, tenant: tenant)
        let copies = try await store?.list(filter, from: nil, limit: Self.conversationsPerPass, in: state) ?? []
        let evicted = copies.map(\.archived).filter { copy in
            copy.hasHead && state.conversation(named: copy.head.name, tenant: tenant)?.isPlaceholder != false
                && state.judge(copy, named: copy.head.name, tenant: tenant)?.incarnation == copy.incarnation
        }
        let names = resident.filter { !$0.hasErasure }.prefix(Self.conversationsPerPass).map(\.name)
        try await propose(
            (names + evicted.map(\.head.name)).map { name in
                var command = ConversationDeleted()
                command.name = name
                command.requestedBy = erasure.actor
                command.customer = customer.label
                return .conversationDeleted(command)
            })
        // Only its head has the name that a deletion needs.
        if !copies.isEmpty, copies.allSatisfy({ !$0.archived.hasHead }), resident.isEmpty { throw SecretError.damaged }
        return !resident.isEmpty || !copies.isEmpty
    }

    /// A turn goes with its conversation. If that is still a placeholder, its load decides whose it is.
    private func eraseTasks(of erasure: CustomerErasure, in state: ClusterState) async throws -> Bool {
        let stored = try await store?.taskIDs(of: erasure.customer, tenant: tenant, limit: Self.tasksPerPass, in: state)
        let all = Set(
            state.tasks(of: erasure.customer, tenant: tenant)
                + (stored ?? []).compactMap { TaskKey(tenant: tenant, id: $0) })
        var remaining = all.filter { !state.isTurn($0) && !state.isDeleted($0) }.map(\.id)[...]
        while !remaining.isEmpty {
            var command = TasksErased()
            command.taskIds = Array(remaining.prefix(ConversationLimits.erasedTasksPerCommand))
            command.requestedBy = erasure.actor
            guard case .done(let examined) = try await cluster.propose(.tasksErased(command), tenant: tenant) else {
                break
            }
            remaining = remaining.dropFirst(Int(examined))
        }
        return !all.isEmpty
    }

    private func propose(_ commands: [Command.OneOf_Body]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for command in commands { group.addTask { _ = try await cluster.propose(command, tenant: tenant) } }
        }
    }

    /// Turns from before a conversation had its label, and their descendants, are found only through queues. Each is in
    /// the state's outbox or in PostgreSQL's queue, so both must be empty while no deletion moves from one to the other.
    private func hasDrained(_ erasure: CustomerErasure, since before: ClusterState) async throws -> Bool {
        guard let store else { return true }
        let earlier = before.deletions(of: erasure)
        guard earlier.areStored, try await !store.hasQueuedErasures(by: erasure.actor, in: before) else { return false }
        return cluster.state.deletions(of: erasure).lastRevision <= earlier.lastRevision
    }
}

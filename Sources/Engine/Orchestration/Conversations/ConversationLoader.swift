import ClusterState
public import Logging
import RaftServer
import Secrets
public import Storage
import SwiftProtobuf
import Synchronization
public import Telemetry

/// On the leader, proposes PostgreSQL's copy of each conversation that waits for it.
public struct ConversationLoader: Sendable {
    private static let loadsAtOnce = 16
    private static let retryInterval = Duration.milliseconds(250)
    private static let unreadableInterval = Duration.seconds(5)
    /// For the history's tail, and again for the unfinished turns. Workers read the rest from PostgreSQL.
    private static let loadedBytes = 128 << 10

    private struct MissingDatabase: Error, CustomStringConvertible {
        let description = "they are in PostgreSQL, and this node has no postgres.url"
    }

    private final class UnreadableRecords: Sendable {
        let incarnations = Mutex<Set<UInt64>>([])
    }

    private let cluster: Cluster
    private let store: ConversationStore?
    private let logger: Logger
    private let loads: CounterFamily
    private let unreadable = UnreadableRecords()

    public init(cluster: Cluster, store: ConversationStore?, registry: MetricsRegistry, logger: Logger) {
        self.cluster = cluster
        self.store = store
        self.logger = logger
        loads = registry.counters(
            "amas_conversation_loads_total",
            help: "Conversations that this node has looked up in PostgreSQL as the leader.",
            labels: [.known("outcome", ["found", "absent", "lost", "unreadable"])])
        registry.gauge(
            "amas_conversations_loading", help: "Conversations that wait to be loaded from PostgreSQL.",
            sampledBy: { Double(cluster.state.loadingConversationCount) })
    }

    /// The waiting conversations that this node has failed to decrypt or decode; 0 unless it is the leader.
    public var unreadableCount: Int {
        guard cluster.status?.isLeader == true else { return 0 }
        let state = cluster.state
        return unreadable.incarnations.withLock { $0.count { state.awaitsLoad(incarnation: $0) } }
    }

    public var duty: LeaderDuty {
        LeaderDuty(
            name: "load conversations", wakesOn: { $0.isConversationArchiveReady ? $0.loadingConversationCount : 0 },
            timing: LeaderDuty.Timing(minimumInterval: .zero, retryInterval: Self.retryInterval),
            progress: [UInt64: ContinuousClock.Instant]()
        ) { _, postponed in
            try await pass(&postponed)
        }
    }

    /// - Parameter postponed: until when each incarnation is skipped, so that it does not hold up the others.
    private func pass(_ postponed: inout [UInt64: ContinuousClock.Instant]) async throws -> LeaderDuty.Next {
        let state = cluster.state
        unreadable.incarnations.withLock { $0 = $0.filter { state.awaitsLoad(incarnation: $0) } }
        guard state.isConversationArchiveReady, state.loadingConversationCount > 0 else { return .idle }
        guard store != nil || !state.conversationArchive.usesDatabase else { throw MissingDatabase() }
        let now = ContinuousClock.now
        let skipped = postponed.filter { $0.value > now }
        postponed = skipped
        let due = Array(
            state.conversationsToLoad.lazy.filter { skipped[$0.incarnation] == nil }.prefix(Self.loadsAtOnce))
        try await withThrowingTaskGroup(of: (UInt64, Duration?).self) { group in
            for waiting in due { group.addTask { (waiting.incarnation, try await load(waiting, in: state)) } }
            for try await (incarnation, delay) in group { postponed[incarnation] = delay.map { .now + $0 } }
        }
        return .after(due.isEmpty ? Self.retryInterval : .zero)
    }

    /// - Returns: the delay until the next attempt, or nil if none is needed.
    private func load(_ waiting: ConversationRecord, in state: ClusterState) async throws -> Duration? {
        var command = ConversationLoaded()
        command.incarnation = waiting.incarnation
        command.epoch = state.conversationArchive.epoch
        command.readThrough = state.conversationArchive.through
        do {
            if let store { try await read(waiting, into: &command, from: store, in: state) }
            switch try await cluster.propose(.conversationLoaded(command), despiteCongestion: true) {
            case .rejected(.invalid): throw SecretError.damaged
            case .rejected: return Self.retryInterval
            default: break
            }
        } catch let error as SecretError {
            loads.with("unreadable").increment()
            unreadable.incarnations.withLock { _ = $0.insert(waiting.incarnation) }
            logger.error(
                "cannot load a conversation; its turns wait until it is readable or deleted",
                metadata: ["agent": "\(waiting.name.agent)", "name_digest": "\(waiting.digest)", "reason": "\(error)"])
            return Self.unreadableInterval
        }
        let after = cluster.state
        let isLost = after.conversation(named: waiting.name, tenant: waiting.tenant).map(after.isLost) ?? false
        loads.with(isLost ? "lost" : command.archived.hasHead ? "found" : "absent").increment()
        return nil
    }

    private func read(
        _ waiting: ConversationRecord, into command: inout ConversationLoaded, from store: ConversationStore,
        in state: ClusterState
    ) async throws {
        command.archived = try await store.archived(waiting.digest, in: state)
        command.archived.supersedeIfForked(waiting, in: state)
        guard command.archived.hasHead, waiting.isPlaceholder, waiting.openTurnCount > 0,
            state.conversationBytes < state.conversationLimitBytes / 2,
            let head = state.judge(command.archived, named: waiting.name, tenant: waiting.tenant)
        else { return }
        let tail = ((head.gaps.items.last?.end ?? head.historyStart)..<head.historyEnd).suffix(
            ConversationLimits.loadedItems)
        let items = try await store.items(tail, newestFirst: true, bytes: Self.loadedBytes, of: head, in: state)
        command.items = Self.fitting(items) { Int($0.length) }.reversed()
        let unfinished = head.uncommittedTurns(before: head.turnsEnd)
        let turns = try await store.turns(unfinished, bytes: Self.loadedBytes, of: head, in: state)
        let adjacent: [TurnRecord] = zip(turns, unfinished.reversed()).prefix { $0.number == $1 }.map { $0.0 }
        command.turns = Self.fitting(adjacent) { $0.archivedBytes.count }
    }

    private static func fitting<Value>(_ values: [Value], size: (Value) -> Int) -> [Value] {
        var bytes = 0
        let fitting = values.prefix { value in
            bytes += size(value)
            return bytes <= loadedBytes
        }
        return Array(fitting)
    }
}

import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
import SwiftProtobuf
public import Telemetry

extension JournalRecorder {
    /// Nil without PostgreSQL.
    public var conversations: ConversationStore? { store.map { ConversationStore(beside: $0, vault: policy.vault) } }
}

/// On the leader, writes changed conversations to PostgreSQL, and records in the log when PostgreSQL has lost some.
public struct ConversationArchiver: Sendable {
    private static let gatheringInterval = Duration.milliseconds(100)
    private static let confirmationInterval = Duration.milliseconds(25)
    private static let verificationInterval = Duration.seconds(1)

    private struct Progress: Sendable {
        /// Nil until this leader has opened the archive, and after any failure: a late report of an earlier batch must
        /// not count once PostgreSQL may have lost that batch.
        var epoch: UInt64?
        /// It is kept until a quorum has confirmed it, because under load the newest state never is.
        var unconfirmed: ClusterState?
    }

    private let cluster: Cluster
    private let store: ConversationStore?
    private let logger: Logger
    private let gaps: Counter

    public init(cluster: Cluster, store: ConversationStore?, registry: MetricsRegistry, logger: Logger) {
        self.cluster = cluster
        self.store = store
        self.logger = logger
        gaps = registry.counter(
            "amas_conversation_gaps_total", help: "Times that PostgreSQL was missing writes of conversations.")
        registry.gauge(
            "amas_conversations_unsaved",
            help: "Changed or deleted conversations that wait to be written to PostgreSQL.",
            sampledBy: { store == nil ? 0 : Double(cluster.state.unsavedConversationCount) })
    }

    public var duty: LeaderDuty {
        LeaderDuty(
            name: "write conversations to PostgreSQL",
            wakesOn: { [$0.unsavedConversationCount > 0, $0.awaitsConversationArchive] }, progress: Progress()
        ) { _, progress in
            do {
                return try await pass(&progress)
            } catch {
                progress = Progress()
                throw error
            }
        }
    }

    private func pass(_ progress: inout Progress) async throws -> LeaderDuty.Next {
        let state = progress.unconfirmed.take() ?? cluster.state
        let archive = state.conversationArchive
        let isInUse = store != nil && (archive.epoch != 0 || state.unsavedConversationCount > 0)
        guard isInUse || state.awaitsConversationArchive else { return .idle }
        guard let store, progress.epoch == archive.epoch, !state.awaitsConversationArchive else {
            progress.epoch = try await open(state)
            return .sleep(progress.epoch == nil ? Self.verificationInterval : .zero)
        }
        guard state.isConversationArchiveReady else { return .sleep(Self.gatheringInterval) }
        guard state.unsavedConversationCount > 0 else {
            try await store.verify(state)
            return .after(Self.verificationInterval)
        }
        guard state.index <= cluster.confirmedIndex else {
            progress.unconfirmed = state
            return .sleep(Self.confirmationInterval)
        }
        let batch = state.conversationBatch()
        let stored = try await store.write(batch, of: state)
        if case .rejected = try await cluster.propose(.conversationsStored(stored), despiteCongestion: true) {
            progress.epoch = nil
        }
        return .sleep(batch.isFull ? .zero : Self.gatheringInterval)
    }

    /// - Returns: the new epoch, or nil if the state has changed meanwhile.
    private func open(_ state: ClusterState) async throws -> UInt64? {
        let mark = try await store?.mark(in: state)
        var command = state.conversationArchiveOpening(at: mark ?? 0)
        command.usesDatabase = mark != nil
        let outcome = try await cluster.propose(.conversationArchiveOpened(command), despiteCongestion: true)
        guard case .done(let epoch) = outcome else { return nil }
        if command.foundThrough < command.observedThrough {
            gaps.increment()
            logger.warning(
                "PostgreSQL lost writes of conversations; those that cannot be written again fail with state_lost",
                metadata: ["after": "\(command.foundThrough)", "through": "\(command.observedThrough)"])
        }
        if cluster.state.conversationArchive.restoreRevision == epoch {
            logger.warning(
                "conversations may be outdated; turns fail with state_lost until amas conversations accept-loss --all"
            )
        }
        return epoch
    }
}

import ClusterState
import RaftServer
public import Storage
import SwiftProtobuf

/// On the leader, expires conversations that have left the state, and finishes erasures in PostgreSQL.
public struct ConversationSweeper: Sendable {
    private static let interval = Duration.seconds(1)
    private static let backlogInterval = Duration.milliseconds(50)
    private static let expiriesAtOnce = 64
    /// Expiry pauses while this many conversations wait for their loads.
    private static let waitingLoads = 1_024

    private let cluster: Cluster
    private let store: ConversationStore

    public init(cluster: Cluster, store: ConversationStore) {
        self.cluster = cluster
        self.store = store
    }

    public var duties: [LeaderDuty] {
        let expiry = LeaderDuty(
            name: "expire conversations in PostgreSQL", wakesOn: { $0.hasArchivedConversations },
            progress: ConversationStore.Listed?.none
        ) { _, last in
            try await expire(after: &last)
        }
        let erasure = LeaderDuty(name: "erase conversations in PostgreSQL", wakesOn: { $0.conversationArchive.epoch }) {
            _ in
            try await erase()
        }
        return [expiry, erasure]
    }

    /// It only requests their loads. Apply decides whether they have expired.
    private func expire(after last: inout ConversationStore.Listed?) async throws -> LeaderDuty.Next {
        let state = cluster.state
        guard state.hasArchivedConversations else { return .idle }
        guard state.isConversationArchiveReady, let now = cluster.server.status?.clusterTimeMicroseconds else {
            return .sleep(Self.interval)
        }
        guard state.loadingConversationCount < Self.waitingLoads else { return .sleep(Self.interval) }
        let page = try await store.expired(by: now, after: last, limit: Self.expiriesAtOnce, in: state)
        try await withThrowingDiscardingTaskGroup { group in
            for copy in page.map(\.archived) {
                let head = copy.head
                // The last activity of a lost conversation is unknown.
                guard state.mayBeArchived(head.name, tenant: head.tenant),
                    state.conversation(named: head.name, tenant: head.tenant) == nil,
                    state.judge(copy, named: head.name, tenant: head.tenant).map(state.isLost) != true
                else { continue }
                let command = ConversationRequested.with { $0.name = head.name }
                group.addTask { _ = try await cluster.propose(.conversationRequested(command), tenant: head.tenant) }
            }
        }
        last = page.count == Self.expiriesAtOnce ? page.last : nil
        return .sleep(last == nil ? Self.interval : Self.backlogInterval)
    }

    private func erase() async throws -> LeaderDuty.Next {
        guard cluster.state.conversationArchive.epoch != 0 else { return .idle }
        let hasErasedRows = try await store.eraseRows(in: cluster.state)
        let tasks = try await store.tasksToErase(in: cluster.state)
        guard let first = tasks.first else { return .sleep(hasErasedRows ? Self.backlogInterval : Self.interval) }
        var command = TasksErased()
        command.taskIds = tasks.map(\.key.id)
        command.requestedBy = first.actor
        guard case .done(let examined) = try await cluster.propose(.tasksErased(command), tenant: first.key.tenant)
        else {
            return .sleep(Self.interval)
        }
        try await store.settleErasure(of: tasks.prefix(Int(examined)).map(\.key), in: cluster.state)
        return .sleep(Self.backlogInterval)
    }
}

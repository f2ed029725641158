import ClusterState
import FoundationEssentials
import RaftServer
import Secrets
public import Storage
import SwiftProtobuf

/// On the leader, brings the checkpoints of resumed tasks back from PostgreSQL, and deletes those that have expired there.
public struct CheckpointRestorer: Sendable {
    private static let tasksAtOnce = 4
    private static let expiryInterval = Duration.seconds(600)

    private let cluster: Cluster
    private let store: JournalStore
    private let policy: JournalPolicy

    public init(cluster: Cluster, store: JournalStore, policy: JournalPolicy) {
        self.cluster = cluster
        self.store = store
        self.policy = policy
    }

    public var duties: [LeaderDuty] {
        let restoring = LeaderDuty(name: "restore the checkpoints of resumed tasks", wakesOn: { $0.restoringCount }) {
            _ in
            try await restoreSome()
            return cluster.state.restoringCount > 0 ? .after(.zero) : .idle
        }
        let expiry = LeaderDuty(
            name: "delete expired checkpoints in PostgreSQL", wakesOn: LeaderDuty.timeOnly,
            timing: .paced(by: Self.expiryInterval)
        ) { _ in
            // A resumed task still needs its parts, however long PostgreSQL has been down.
            guard cluster.state.restoringCount == 0 else { return .sleep(Self.expiryInterval) }
            guard cluster.state.keepsJournal, let identity = ClusterIdentity(cluster.state) else { return .idle }
            let cutoff = cluster.clockReading.expiryCutoff(longestLifetime: policy.resumePeriod)
            while !Task.isCancelled, try await store.removeExpiredParts(atWall: cutoff, of: identity) > 0 {}
            return .sleep(Self.expiryInterval)
        }
        return [restoring, expiry]
    }

    private func restoreSome() async throws {
        let tasks = Array(cluster.state.restoringTasks.prefix(Self.tasksAtOnce))
        try await withThrowingTaskGroup { group in
            for task in tasks { group.addTask { try await restore(task) } }
            // Unlike a discarding group, this lets the other tasks finish if one fails.
            try await group.waitForAll()
        }
    }

    private func restore(_ task: TaskView) async throws {
        guard let identity = ClusterIdentity(cluster.state) else { return }
        var command = CheckpointsRestored()
        command.taskID = task.key.id
        command.attempt = task.record.attempt
        command.part = task.record.restore.nextPart
        let parts: [[UInt8]]
        do throws(JournalStore.ResumeError) {
            parts = try await store.resumeParts(of: task.key, in: identity, vault: policy.vault)
        } catch {
            switch error {
            case .store(let cause): throw cause
            case .missing: return try await fail(command, of: task, because: "PostgreSQL no longer has them")
            // The leader that has the key restores them.
            case .sealed(let cause) where cause.isTemporary: throw cause
            case .sealed(let cause): return try await fail(command, of: task, because: cause.description)
            }
        }
        repeat {
            guard command.part < parts.count else {
                return try await fail(command, of: task, because: "a part is missing")
            }
            command.data = Data(parts[Int(command.part)])
            command.isLast = command.part == parts.count - 1
            let outcome = try await cluster.propose(.checkpointsRestored(command), tenant: task.key.tenant)
            if case .rejected(.invalid) = outcome {
                return try await fail(command, of: task, because: "they are damaged")
            }
            // The task was cancelled, or another leader has restored this part.
            guard case .task = outcome else { return }
            command.part += 1
        } while !command.isLast
    }

    private func fail(_ command: CheckpointsRestored, of task: TaskView, because reason: String) async throws {
        var command = command
        command.data = Data()
        command.problem = "the task's checkpoints cannot be restored: \(reason)"
        _ = try await cluster.propose(.checkpointsRestored(command), tenant: task.key.tenant)
    }
}

import Raft
import SwiftProtobuf

/// How a task of a backup has finished since, according to PostgreSQL.
public struct LaterOutcome: Sendable {
    public let task: TaskKey
    public let status: TaskStatus
    public let revision: Revision
    public let costMicroUSD: UInt64

    public init(task: TaskKey, status: TaskStatus, revision: Revision, costMicroUSD: UInt64) {
        precondition(status.isTerminal, "only a finished task has an outcome")
        self.task = task
        self.status = status
        self.revision = revision
        self.costMicroUSD = costMicroUSD
    }
}

extension ClusterState {
    /// The keys of all tasks in the state.
    public var taskKeys: [TaskKey] { tables.tasks.rows.map { $0.key } }

    /// Evicts the tasks, so that their rows in PostgreSQL stand, and continues the tasks that wait for them. It emits
    /// no final events, because the former generation has done so.
    mutating func adopt(_ outcomes: [LaterOutcome]) {
        // All are removed first, so that the outcome of one does not wake or fail another.
        var removed: [(key: TaskKey, old: TaskRecord, new: TaskRecord)] = []
        for outcome in outcomes {
            let key = outcome.task
            guard let old = removeTask(key) else { continue }
            removeUploads(of: key)
            removeDocument(documentKey(key.tenant, DocumentName.start, key.id))
            if outcome.status != .failed { removeDeadLetter(key) }
            var new = old
            new.status = outcome.status
            new.revision = outcome.revision.rawValue
            new.costMicroUsd = outcome.costMicroUSD
            putTombstone(for: new, at: key)
            removed.append((key, old, new))
        }
        for (key, old, new) in removed {
            handOn(old.permits, notIn: [], of: key)
            updateAncestors(of: key, from: old, to: new)
            if new.status == .cancelled { cancelDescendants(of: key) }
            guard unfinishedDependent(of: key) != nil else { continue }
            var work = WorkRecord()
            work.statusCode = new.statusCode
            addWork(.settle(key), work)
        }
    }
}

import Access
package import ClusterState
import Orchestration
import SwiftProtobuf

extension LeasedStep {
    package struct WaitStatus: Sendable {
        package let row: CheckpointRecord
        package let revision: Revision
        /// Also true if the name is still free.
        package let isPending: Bool
        package let isReady: Bool
        /// It waits for an approval whose request was withdrawn.
        package let needsRequest: Bool
        package let millisecondsLeft: UInt64?
        /// When it became ready, or else when it times out.
        package let readyWall: UInt64?
    }

    /// - Parameter wallTime: this node's clock, in microseconds.
    package func status(ofWait name: String, at wallTime: UInt64) throws(WorkerError) -> WaitStatus {
        let state = cluster.state
        guard let current = token.job(in: state), !state.isRevoked(current) else { throw staleLease }
        let stored = state.checkpoint(name, of: key, step: token.step)
        let row = stored ?? CheckpointRecord()
        let due = state.dueWall(of: row.wait)
        let now = max(wallTime, state.wallTimeMicroseconds)
        let isReady = state.isReady(row.wait, of: current.task, atWall: now)
        let isOpen = current.task.record.hasOpenRequest(forWait: name, step: token.step)
        return WaitStatus(
            row: row, revision: current.task.revision, isPending: stored == nil || row.details.contentCode == .pending,
            isReady: isReady, needsRequest: row.wait.hasApproval && !isReady && !isOpen,
            millisecondsLeft: due.map { ($0 - min($0, now) + 999) / 1_000 },
            readyWall: state.readyWall(of: row.wait, of: current.task, atWall: now))
    }

    /// A detached child may have its parent's concurrency key, but then it starts only after the parent has finished.
    package func refuseDeadlock(waitingFor children: [String]) async throws(WorkerError) {
        let parent = job.task
        guard !children.isEmpty, !parent.spec.concurrencyKey.isEmpty else { return }
        let state = try await cluster.acknowledgedState()
        for id in children {
            guard let child = TaskKey(tenant: key.tenant, id: id).flatMap({ state.task($0) }),
                child.record.lineage.ancestors.first == key.id, !child.status.isTerminal,
                child.spec.concurrencyKey == parent.spec.concurrencyKey, child.spec.concurrencyLimit == 1
            else { continue }
            throw .invalid(field: "children", reason: "\(id) cannot start while this task holds their concurrency_key")
        }
    }

    /// A child that has left the state is known by the checkpoint that has started it.
    package func requireChild(_ id: String) async throws(WorkerError) {
        let state = try await cluster.acknowledgedState()
        let child = TaskKey(tenant: key.tenant, id: id).flatMap { state.task($0) }
        if let child, state.mayCancel(child: child, by: key) { return }
        // The child of an earlier turn may have finished long ago.
        if child == nil, job.task.spec.isTurn { return }
        for step in job.task.spec.steps.indices {
            if state.checkpoints(of: key, step: UInt32(step), after: "").contains(where: {
                $0.record.child.taskID == id
            }) {
                return
            }
        }
        throw .invalid(field: "cancel_child", reason: "\(id) is not a child of this task")
    }

    /// An attached child cannot start while an unfinished ancestor holds its concurrency key.
    package func refuseDeadlock(spawning command: ChildSpawned) throws(WorkerError) {
        let concurrencyKey = command.spec.concurrencyKey
        guard !command.child.isDetached, !concurrencyKey.isEmpty else { return }
        let ancestors = [job.task] + job.task.record.ancestors(of: key).compactMap { cluster.state.task($0) }
        if ancestors.contains(where: { !$0.status.isTerminal && $0.spec.concurrencyKey == concurrencyKey }) {
            throw .invalid(
                field: "task.concurrency_key",
                reason: "an ancestor keeps this key until it finishes; use another key, or detach the child")
        }
    }
}

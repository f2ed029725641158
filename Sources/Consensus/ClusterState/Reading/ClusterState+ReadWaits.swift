import SwiftProtobuf

extension ClusterState {
    /// What ends a wait.
    enum WaitOutcome {
        case message(CheckpointKey, CheckpointRecord)
        /// Names the child if any one of them was enough.
        case children(first: TaskKey?)
        case decision(ApprovalDecision)
        case timeout
        case cancelled
    }

    public var suspendedStepCount: Int { indexes.waits.suspendedSteps }

    /// Whether an entry with this wall time would decide the wait.
    public func isReady(_ wait: WaitRecord, of task: TaskView, atWall wall: UInt64) -> Bool {
        outcome(of: wait, task.key, task.record, atWall: wall) != nil
    }

    /// When the wait became ready, or else when it times out. It orders the outcomes that a worker finds together.
    public func readyWall(of wait: WaitRecord, of task: TaskView, atWall wall: UInt64) -> UInt64? {
        // A child that has left the state has finished before those that are still in it.
        func end(_ child: TaskKey?) -> UInt64 { child.flatMap { tables.tasks[$0]?.completedWall } ?? 0 }
        guard let outcome = outcome(of: wait, task.key, task.record, atWall: wall) else { return dueWall(of: wait) }
        let ready =
            switch outcome {
            case .message(_, let row): row.message.sentWall
            case .children(let first?): end(first)
            case .children(nil): wait.children.map { end(TaskKey(tenant: task.key.tenant, id: $0)) }.max() ?? 0
            case .decision: wait.approval.decidedWall
            case .timeout: dueWall(of: wait) ?? wait.approval.decidedWall
            case .cancelled: wall
            }
        // The clock may have been set back since.
        return min(ready, wall)
    }

    /// The messages that no wait has received, by topic.
    public func mailbox(of key: TaskKey) -> [CheckpointView] { checkpoints(of: key, step: CheckpointKey.mailboxStep) }

    /// The tasks that have started with the concurrency key of this spec, and have not finished.
    public func holders(ofConcurrencyKeyIn spec: TaskSpec, tenant: String) -> [TaskView] {
        indexes.waits.keyHolders.tasks(under: BytesKey([tenant.utf8, spec.keyPermit.utf8])).compactMap { task($0) }
    }

    /// The tasks that wait for an approval while their step keeps its worker, for example to stream.
    public func activeTasksWithApproval(tenant: String) -> [TaskKey] {
        indexes.waits.activeWithApproval.from(TaskKey(beforeTasksOf: tenant)).prefix { Bytes.equal($0.tenant, tenant) }
    }

    public func hasUnfinishedDescendants(_ key: TaskKey) -> Bool {
        !indexes.waits.descendants.isEmpty && indexes.waits.descendants.tasks(under: key).contains { _ in true }
    }

    /// A task may cancel its own children. A turn may also cancel the work that earlier turns have started.
    public func mayCancel(child: TaskView, by parent: TaskKey) -> Bool {
        if child.record.ancestors(of: child.key).first == parent { return true }
        return !child.spec.isTurn
            && turn(of: parent)?.conversation.incarnation == child.record.lineage.conversation.incarnation
    }

    func outcome(of wait: WaitRecord, _ key: TaskKey, _ record: TaskRecord, atWall wall: UInt64) -> WaitOutcome? {
        if record.status == .cancelling { return .cancelled }
        if wait.hasApproval, wait.approval.hasDecision {
            return wait.approval.decision.code == .timedOut ? .timeout : .decision(wait.approval.decision)
        }
        let due = dueWall(of: wait)
        // A message that came after the timeout is for the next wait, however late a worker continues this one.
        let messages = wait.topics.compactMap { firstMessage(on: $0, of: key) }.filter {
            $0.row.message.sentWall <= due ?? .max || isStampedAhead($0.row.message)
        }
        if let first = messages.min(by: { $0.row.sequence < $1.row.sequence }) { return .message(first.key, first.row) }
        if wait.isForAnyChild {
            let finished = wait.children.filter { !isUnfinished(child: $0, of: key) }
                .compactMap { TaskKey(tenant: key.tenant, id: $0) }
            let first = finished.min { (tables.tasks[$0]?.completedWall ?? 0) < (tables.tasks[$1]?.completedWall ?? 0) }
            if let first { return .children(first: first) }
        } else if !wait.children.isEmpty,
            !wait.children.reversed().contains(where: { isUnfinished(child: $0, of: key) })
        {
            return .children(first: nil)
        }
        guard let due, wall >= due else { return nil }
        return .timeout
    }

    /// Whether the clock was set back since the message was sent, so that its time cannot be compared with a timeout.
    private func isStampedAhead(_ message: MessageRecord) -> Bool {
        tracksClock && message.sentWall > position.wallTime
    }

    /// False for the task of another parent too, so that a wait reveals nothing about it.
    func isUnfinished(child id: String, of parent: TaskKey) -> Bool {
        guard let child = TaskKey(tenant: parent.tenant, id: id).flatMap({ tables.tasks[$0] }) else { return false }
        return !child.status.isTerminal && Bytes.equal(child.lineage.ancestors.first ?? "", parent.id)
    }

    private func firstMessage(on topic: String, of task: TaskKey) -> (key: CheckpointKey, row: CheckpointRecord)? {
        guard let found = tables.checkpoints.rows.first(from: CheckpointKey(task, topic: topic, sequence: 0)),
            found.key <= CheckpointKey(task, topic: topic, sequence: .max)
        else { return nil }
        return (found.key, found.value.record)
    }
}

import FoundationEssentials
import Raft
import SwiftProtobuf
import TextEncoding

/// Tasks that a worker's step starts (`design/state.md` 39).
extension ClusterState {
    /// The outcome counts 0 if the name had content already.
    mutating func apply(_ command: ChildSpawned) -> Outcome {
        guard let place = leasedJob(of: command.holder) else { return .rejected(.fenced(current: Epoch(0))) }
        guard (1...limits.checkpointNameBytes).contains(command.name.utf8.count),
            command.call.utf8.count <= limits.callBytes
        else { return .rejected(.invalid(field: "name")) }
        let rowKey = CheckpointKey(place.task, step: place.step, name: command.name)
        let known = tables.checkpoints[rowKey]
        if let known, known.details.contentCode != .pending { return .done(count: 0) }
        guard let child = TaskKey(tenant: entry.tenant, id: command.child.taskID), Self.isChildID(child.id) else {
            return .rejected(.invalid(field: "task_id"))
        }
        var (record, job) = job(at: place)
        let parent = spec(of: place.task)
        var spec = command.spec
        spec.assignee = parent.assignee
        spec.lineage.ancestors = [place.task.id] + record.lineage.ancestors
        spec.lineage.attached = command.child.isDetached ? 0 : record.lineage.attached + 1
        inheritOwnership(in: &spec, target: command.targetCode, from: place.task, record, parent)
        if machineVersion >= Self.derivedChildKeysSince {
            let call = "\(record.idempotencyKey(of: place.task)).\(place.step)/\(command.name)"
            spec.lineage.callDigest = Data(SHA256.hash(Array(call.utf8)).bytes.prefix(Lineage.callDigestBytes))
        }
        spec.asksForBudget = parent.asksForBudget
        if let inherited = budget(of: place.task), spec.budgetMicroUsd == 0 || inherited < spec.budgetMicroUsd {
            if machineVersion >= Self.budgetChangesSince { spec.ownBudgetMicroUsd = spec.budgetMicroUsd }
            // This still bounds a child that is run again after its ancestors have left the state.
            spec.budgetMicroUsd = inherited
        }
        if let rejection = rejection(ofChild: child, spec, parent: record) { return .rejected(rejection) }
        if let rejection = erasureRejection(of: parent) ?? turnRejection(of: command, spec, from: place.task, parent) {
            return .rejected(rejection)
        }

        var row = CheckpointRecord()
        row.value = Payload(bytes: #"{"task_id":"\#(child.id)"}"#.utf8)
        row.child = command.child
        row.details.call = command.call
        row.details.startedWall = command.startedWall
        row.details.endedWall = entry.wallTime
        if let rejection = makeRoom(for: row.value, fileBytes: 0, isNew: known == nil, place.task, &record) {
            return .rejected(rejection)
        }
        stamp(&row, ofStep: place.step, place.task, &record, parent)
        putCheckpoint(row, at: rowKey, of: &record)
        record.children += 1
        record.jobs[job].losses = 0
        touch(&record)
        putTask(record, at: place.task)
        // A turn starts on its queue's current version, however old its sender is.
        let bindings = spec.isTurn ? [] : record.jobs[job].bindings(forChild: spec)
        _ = accept(spec, as: child, .unmet([]), under: record.grant(of: parent), bindings: bindings)
        if command.hasTurn { addTurn(command.turn, as: child, from: "task:\(place.task.id)") }
        return .done(count: 1)
    }

    /// Apply writes these IDs into JSON as they are.
    public static func isChildID(_ id: String) -> Bool {
        TaskKey(tenant: "any", id: id) != nil
            && !id.utf8.contains { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") }
    }

    private func rejection(ofChild child: TaskKey, _ spec: TaskSpec, parent: TaskRecord) -> Rejection? {
        if parent.status == .cancelling, spec.lineage.attached > 0 { return .wrongState(.cancelling) }
        if parent.children >= limits.childrenPerTask { return .invalid(field: "children") }
        if isTaken(child) { return .alreadyExists }
        if !spec.dependsOn.isEmpty { return .invalid(field: "depends_on") }
        let needed = reservation(for: spec) + entry.bodyBytes + Indexes.taskOverheadBytes
        return spec.rejection(limits, version: machineVersion)
            ?? admissionRejection(reserving: needed, for: parent.grant.user, depth: spec.lineage.ancestors.count)
    }

    /// Adds a task's new cost to its ancestors, and wakes a parent that joins it.
    mutating func updateAncestors(of key: TaskKey, from old: TaskRecord, to new: TaskRecord) {
        let cost = new.costMicroUsd - min(new.costMicroUsd, old.costMicroUsd)
        let hasFinished = new.status.isTerminal && !old.status.isTerminal
        guard cost > 0 || new.status.isTerminal != old.status.isTerminal else { return }
        for (distance, ancestor) in new.ancestors(of: key).enumerated() {
            if cost > 0 { changeKeptBudget(of: ancestor) { $0.spentMicroUsd = $0.spentMicroUsd.addingSaturated(cost) } }
            guard var record = tables.tasks[ancestor], cost > 0 || distance == 0 || record.status.isTerminal else {
                continue
            }
            record.descendantCostMicroUsd = record.descendantCostMicroUsd.addingSaturated(cost)
            if record.status.isTerminal, hasUnfinishedDescendants(ancestor) {
                // It stays for its budget, and is written to PostgreSQL again after the last one.
                record.evictAt = 0
            } else {
                touch(&record)
            }
            if hasFinished, distance == 0 {
                wake(ancestor, &record) {
                    $0.watchesAllChildren || $0.watchedChildren.contains { Bytes.equal($0, key.id) }
                }
            }
            putTask(record, at: ancestor)
        }
    }

    /// A task that comes back from PostgreSQL spends the budgets of its ancestors again, so they must not be evicted.
    mutating func keepFinishedAncestors(of key: TaskKey, _ revived: TaskRecord) {
        for ancestor in revived.ancestors(of: key) {
            guard var record = tables.tasks[ancestor], record.evictAt != 0, hasUnfinishedDescendants(ancestor) else {
                continue
            }
            record.evictAt = 0
            putTask(record, at: ancestor)
        }
    }

    // MARK: Cancelling

    /// Whether a cancellation of the task would reach an unfinished descendant.
    func hasAttachedDescendants(_ key: TaskKey) -> Bool {
        indexes.waits.descendants.tasks(under: key).contains { tables.tasks[$0]?.isAttached(to: key, at: $0) == true }
    }

    mutating func cancelDescendants(of key: TaskKey) {
        guard hasUnfinishedDescendants(key) else { return }
        var work = WorkRecord()
        work.throughRevision = currentRevision.rawValue
        addWork(.cancelDescendants(key), work)
    }

    /// Returns true when all descendants have been examined.
    mutating func continueCancelling(descendantsOf ancestor: TaskKey, _ work: WorkRecord) -> Bool {
        visitDescendants(of: ancestor, for: .cancelDescendants(ancestor), work) { state, key in
            guard var record = state.tables.tasks[key], !record.status.isTerminal, record.status != .cancelling,
                record.createdRevision <= work.throughRevision,
                record.isAttached(to: ancestor, at: key)
            else { return }
            record.cancelledBy = state.tables.tasks[ancestor]?.cancelledBy ?? ""
            record.cancelReason = "its ancestor \(ancestor.id) was cancelled"
            state.cancel(&record, at: key)
        }
    }

    /// Visits as many unfinished descendants as this entry may, and returns true after the last one.
    mutating func visitDescendants(
        of ancestor: TaskKey, for subject: WorkKey.Subject, _ work: WorkRecord,
        _ visit: (inout ClusterState, TaskKey) -> Void
    ) -> Bool {
        let start = TaskKey(bytes: ArraySlice(work.cursor))
        for key in indexes.waits.descendants.tasks(under: ancestor, startingAt: start) {
            guard entry.movesLeft > 0 else {
                var rest = work
                rest.cursor = Data(key.bytes)
                addWork(subject, rest)
                return false
            }
            entry.movesLeft -= 1
            visit(&self, key)
        }
        return true
    }
}

extension TaskView {
    /// What the idempotency keys of the current run start with.
    public var idempotencyKey: String { record.idempotencyKey(of: key) }
}

extension TaskRecord {
    /// A child that is started again after a restore has another ID, so its first run uses the parent's call instead.
    fileprivate func idempotencyKey(of key: TaskKey) -> String {
        guard runAttempt == 1, !lineage.callDigest.isEmpty else { return "\(key.id).\(runAttempt)" }
        return "child_\(Hexadecimal.text(lineage.callDigest)).1"
    }

    fileprivate func isAttached(to ancestor: TaskKey, at key: TaskKey) -> Bool {
        ancestors(of: key).prefix(Int(lineage.attached)).contains(ancestor)
    }
}

import Raft
import SwiftProtobuf

/// Cancelling (`design/state.md` 19): at once where no node has the task, otherwise in two steps; a result that commits in
/// between wins.
extension ClusterState {
    mutating func apply(_ command: CancelTask) -> Outcome {
        let idempotency: IdempotencySlot?
        switch lookUp(command.hasIdempotency ? command.idempotency : nil) {
        case .answered(let outcome): return outcome
        case .fresh(let slot): idempotency = slot
        }
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard var record = tables.tasks[key] else { return .rejected(absence(of: key)) }
        guard command.requestedBy.utf8.count <= limits.principalBytes else {
            return .rejected(.invalid(field: "requested_by"))
        }
        guard command.reason.utf8.count <= limits.messageBytes else { return .rejected(.invalid(field: "reason")) }
        let isDone: Bool
        switch record.status {
        case .completed, .failed:
            guard hasAttachedDescendants(key) else { return .rejected(.wrongState(record.status)) }
            isDone = true
        case .cancelling, .cancelled: isDone = true
        case .pending, .assigned, .executing, .waitingApproval: isDone = false
        }
        if let rejection = makeRoom(for: idempotency) { return .rejected(rejection) }
        if record.status == .completed || record.status == .failed { cancelDescendants(of: key) }
        if !isDone {
            cancelMessages(of: key, by: command.requestedBy)
            record.cancelledBy = command.requestedBy
            record.cancelReason = command.reason
            cancel(&record, at: key)
        }
        remember(idempotency, key, Revision(rawValue: record.revision))
        return .task(key, Revision(rawValue: record.revision))
    }

    /// Does nothing unless `mayCancel` holds. The parent's record must have been written.
    mutating func cancel(child id: String, of parent: TaskKey) {
        guard let key = TaskKey(tenant: parent.tenant, id: id), var record = tables.tasks[key],
            let child = task(key), mayCancel(child: child, by: parent)
        else { return }
        switch record.status {
        case .completed, .failed: cancelDescendants(of: key)
        case .cancelling, .cancelled: break
        case .pending, .assigned, .executing, .waitingApproval:
            record.cancelledBy = "(parent)"
            record.cancelReason = "its parent \(parent.id) cancelled it"
            cancel(&record, at: key)
        }
    }

    /// A task that is compensating already keeps the rest of its grace period.
    mutating func cancelAtDeadline(_ record: inout TaskRecord, at key: TaskKey) {
        record.deadlineAt = 0
        guard record.status != .cancelling else { return putTask(record, at: key) }
        record.cancelledBy = "(deadline)"
        record.cancelReason = "its deadline has passed"
        cancel(&record, at: key)
    }

    mutating func cancel(_ record: inout TaskRecord, at key: TaskKey) {
        withdrawRequests(key, &record)
        cancelDescendants(of: key)
        if beginCompensation(&record, at: key) { return }
        guard record.isOnNode else {
            terminate(&record, at: key, as: .cancelled)
            return
        }
        record.status = .cancelling
        dropJobs(of: key, &record)
        record.suspensions = []
        record.cancelAt = position.now.adding(milliseconds: settings.cancelTimeoutMilliseconds).microseconds
        touch(&record)
        putTask(record, at: key)
        entry.assignments.append(.cancelRequested(key, Assignment(record)))
    }

    /// Leaves a task with the workers of its started steps whose agents have a grace period. False if it has none.
    private mutating func beginCompensation(_ record: inout TaskRecord, at key: TaskKey) -> Bool {
        guard keepsJournal, record.revocation.isEmpty, let task = task(key) else { return false }
        var compensating: [UInt32] = []
        var seconds: UInt32 = 0
        for step in steps(of: key) where step.status == .running && !step.plan.queue.isEmpty {
            guard let grace = agent(tenant: key.tenant, id: step.plan.agent)?.record.spec.cancelGraceSeconds, grace > 0,
                !isDeleted(agent: step.plan.agent, for: task),
                // A worker of protocol 1 would not learn of the cancellation.
                record.job(ofStep: step.ordinal).map({ !$0.hasLease || $0.lease.isProtocolTwo }) ?? true
            else { continue }
            compensating.append(step.ordinal)
            seconds = max(seconds, grace)
        }
        guard !compensating.isEmpty else { return false }
        if record.isOnNode {
            announceRelease(of: key, record)
            interruptSteps(of: key, &record, onlyOfNode: true)
            removeUploads(of: key)
        }
        let spec = task.spec
        let jobs = compensating.map { step in
            var job = record.job(ofStep: step) ?? newJob(forStep: step, key, record, spec)
            job.resumeAt = 0
            job.needsProtocolTwo = true
            return job
        }
        record.jobs.removeAll { compensating.contains($0.step) }
        dropJobs(of: key, &record)
        record.jobs = jobs
        record.suspensions = []
        record.status = .cancelling
        record.routeCode = .withWorkers
        record.nodeID = 0
        record.bootID = 0
        record.resumeAt = 0
        record.awaitedPermit = ""
        record.cancelAt = position.now.adding(milliseconds: UInt64(seconds) * 1_000).microseconds
        touch(&record)
        putTask(record, at: key)
        return true
    }

    mutating func apply(_ command: CancelAcknowledged) -> Outcome {
        switch claim(command.taskID, epoch: command.epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, _):
            guard record.status == .cancelling else { return .rejected(.wrongState(record.status)) }
            terminate(&record, at: key, as: .cancelled)
            return .task(key, currentRevision)
        }
    }
}

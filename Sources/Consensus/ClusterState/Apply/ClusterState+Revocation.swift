import FoundationEssentials
import Raft
import SwiftProtobuf

/// Stops what a revoked credential has started, and the steps of deleted agents (`design/state.md` 36).
extension ClusterState {
    mutating func recordRevocation(_ kind: RevokedKind, _ id: String, successor: String = "") {
        guard supportsTeams else { return }
        putRevocation(kind, id, tenant: entry.tenant, successor: successor)
        startReview()
    }

    private mutating func putRevocation(_ kind: RevokedKind, _ id: String, tenant: String, successor: String = "") {
        var record = RevocationRecord()
        record.revision = currentRevision.rawValue
        record.successor = successor
        tables.revocations.put(record, at: BytesKey([tenant.utf8, kind.rawValue.utf8, id.utf8]), &entry.changes)
    }

    mutating func startReview() {
        if supportsTeams { addWork(.review, WorkRecord()) }
    }

    /// Returns true when all tasks have been examined.
    mutating func continueReview(_ work: WorkRecord) -> Bool {
        let start = TaskKey(bytes: ArraySlice(work.cursor)) ?? TaskKey(beforeTasksOf: "")
        for (count, (key, row)) in tables.tasks.rows.from(start).enumerated() {
            // Half of the entry's moves are left for the tasks of other users.
            guard count < limits.reviewedTasksPerEntry, entry.movesLeft > limits.movesPerEntry / 2 else {
                addWork(.review, .with { $0.cursor = Data(key.bytes) })
                return false
            }
            if !row.record.status.isTerminal { _ = review(key) }
        }
        return true
    }

    /// Applies all deployments and revocations to a task. Returns whether that has changed it.
    mutating func review(_ key: TaskKey) -> Bool {
        let isReclassified = reviewVersions(of: key)
        return applyRevocations(to: key) || isReclassified
    }

    private mutating func applyRevocations(to key: TaskKey) -> Bool {
        guard supportsTeams, let task = task(key), task.record.revocation.isEmpty, !task.status.isTerminal,
            task.status != .cancelling
        else { return false }
        var record = task.record
        let spec = task.spec
        let isAdopted = adopt(&record, at: key, spec) || updateAssignee(of: key, &record, acceptingCallback: false)
        let isHeld = holdIfRevoked(&record, at: key, spec)
        let ended = record.jobs.indices.filter { isLeaseRevoked(record.jobs[$0], tenant: key.tenant) }
        for job in ended {
            endLease(ofJob: job, key, &record, spec, as: .attemptInterrupted, error: "the worker's access was revoked")
        }
        let hasFailed = failJobsOfDeletedAgents(key, &record, spec)
        guard isAdopted || isHeld || hasFailed || !ended.isEmpty else { return false }
        entry.movesLeft = max(0, entry.movesLeft - 1)
        if !isHeld, hasFailed || !ended.isEmpty { continuePlan(key, &record, spec) }
        putTask(record, at: key)
        if isHeld, record.isOnNode { release(key, WorkRecord()) }
        return true
    }

    /// Gives a task from before version 12 its grant, and its jobs their user and agent. Returns whether it lacked any.
    private mutating func adopt(_ record: inout TaskRecord, at key: TaskKey, _ spec: TaskSpec) -> Bool {
        guard !record.hasGrant else { return false }
        record.grant = Grant(user: spec.createdBy)
        for job in record.jobs.indices {
            record.jobs[job].user = spec.createdBy
            record.jobs[job].agent = spec.steps[Int(record.jobs[job].step)].agent
        }
        for step in spec.steps where !step.queue.isEmpty && agent(tenant: key.tenant, id: step.agent) == nil {
            putRevocation(.agent, step.agent, tenant: key.tenant)
        }
        return true
    }

    /// Copies the user of a task's grant to its spec, which decides who can reach it. Returns whether that has changed.
    private mutating func updateAssignee(of key: TaskKey, _ record: inout TaskRecord, acceptingCallback: Bool) -> Bool {
        guard machineVersion >= Self.assigneesSince else { return false }
        var spec = spec(of: key)
        let assignee = Bytes.equal(record.grant.user, spec.createdBy) ? "" : record.grant.user
        let accepts = acceptingCallback && !spec.automation.callbackURL.isEmpty
        guard accepts || !Bytes.equal(assignee, spec.assignee) else { return false }
        spec.assignee = assignee
        if accepts { spec.automation.callbackUser = record.grant.user }
        putSpec(spec, at: key, of: &record)
        touch(&record)
        return true
    }

    /// Takes a task out of all queues if its grant was revoked. Its checkpoints stay. The caller writes the record.
    mutating func holdIfRevoked(_ record: inout TaskRecord, at key: TaskKey, _ spec: TaskSpec) -> Bool {
        guard let reason = revocation(of: key, record, spec) else { return false }
        record.revocation = reason
        dropJobs(of: key, &record)
        if record.routeCode == .withWorkers {
            record.status = .pending
            record.routeCode = .toWorkers
        }
        // A task that has started keeps its concurrency key, as it does in any other wait.
        if record.startedWall == 0 { record.permits = [] }
        touch(&record)
        return true
    }

    /// Returns whether a step has failed. A worker may finish the step that it has.
    mutating func failJobsOfDeletedAgents(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) -> Bool {
        guard !tables.revocations.isEmpty, let task = task(key) else { return false }
        let orphans = record.jobs.filter { !$0.hasLease && isDeleted(agent: spec.steps[Int($0.step)].agent, for: task) }
        for job in orphans {
            var report = StepCompleted()
            report.step = job.step
            report.outcomeCode = .failed
            report.summary = "the agent \(spec.steps[Int(job.step)].agent) was deleted"
            report.failure = Failure(.agentsFailed, message: report.summary)
            record.jobs.removeAll { $0.step == job.step }
            touch(&record)
            complete(report, key, &record, spec)
        }
        return !orphans.isEmpty
    }

    mutating func apply(_ command: HeldTasksDecided) -> Outcome {
        guard command.taskIds.count <= limits.movesPerEntry else { return .rejected(.invalid(field: "task_ids")) }
        guard max(command.user.utf8.count, command.requestedBy.utf8.count) <= limits.principalBytes else {
            return .rejected(.invalid(field: "user"))
        }
        var decided: UInt64 = 0
        for id in command.taskIds {
            guard let key = TaskKey(tenant: entry.tenant, id: id), var record = tables.tasks[key],
                !record.revocation.isEmpty
            else { continue }
            decided += 1
            guard !command.user.isEmpty else {
                record.cancelledBy = command.requestedBy
                record.cancelReason = record.revocation
                cancel(&record, at: key)
                continue
            }
            record.revocation = ""
            record.grant = Grant(user: command.user)
            _ = updateAssignee(of: key, &record, acceptingCallback: command.acceptsCallbacks)
            touch(&record)
            if record.isRunnable { makeRunnable(&record, at: key, principal: command.user) }
            putTask(record, at: key)
        }
        return .done(count: decided)
    }
}

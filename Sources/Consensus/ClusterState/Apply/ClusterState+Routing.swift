import Raft
import SwiftProtobuf

/// Moves a task between nodes and worker queues (`design/state.md` 30). A step for workers becomes a job when its turn
/// comes, wherever the task is. The task needs a node only for other steps, to skip steps, and to combine results.
extension ClusterState {
    /// Starts the runnable tasks that need no slot.
    mutating func sendToWorkers() {
        while entry.movesLeft > 0, let key = indexes.toWorkers.first?.task {
            guard var record = tables.tasks[key] else { preconditionFailure("the index names live tasks") }
            entry.movesLeft -= 1
            if takePermits(&record, at: key) {
                route(key, &record, spec(of: key))
                touch(&record)
            }
            putTask(record, at: key)
        }
    }

    /// Continues a task after a job or an approval has changed. The caller writes the record.
    mutating func continuePlan(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard spec.hasWorkerSteps else { return }
        if record.routeCode == .withWorkers { return route(key, &record, spec) }
        // Its executor starts the other steps: it may be parking the task at this moment.
        askForApprovals(key, &record, spec)
        if record.routeCode == .node { offerJobs(key, &record, spec) }
    }

    /// Like `continuePlan`, but a task that has only waited first takes its permits again.
    mutating func continueAfterWait(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard record.status == .waitingApproval || record.isSuspended else { return continuePlan(key, &record, spec) }
        record.status = .pending
        if spec.hasWorkerSteps { record.routeCode = .toWorkers }
    }

    /// Decides where a task goes that no node has.
    mutating func route(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard record.status != .cancelling else {
            // Its timer ends the task once no step compensates any more.
            if record.jobs.isEmpty { record.cancelAt = max(1, position.now.microseconds) }
            return
        }
        askForApprovals(key, &record, spec)
        offerJobs(key, &record, spec)
        if needsNode(key, record, spec) {
            (record.status, record.routeCode) = (.pending, .node)
        } else if record.jobs.isEmpty,
            record.suspensions.isEmpty || !record.openApprovals.isEmpty
        {
            (record.status, record.routeCode) = (.waitingApproval, .node)
        } else {
            (record.status, record.routeCode) = (
                record.jobs.contains(where: \.hasLease) ? .executing : .pending, .withWorkers
            )
        }
    }

    private func needsNode(_ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> Bool {
        let steps = steps(of: key)
        let open = steps.filter { $0.status?.isSettled != true }
        func isDoomed(_ step: StepView) -> Bool {
            step.plan.needs.contains { steps[Int($0)].status == .failed || steps[Int($0)].status == .skipped }
        }
        if open.isEmpty || !takesTurns(spec) && open.contains(where: isDoomed) { return true }
        return open.contains { $0.plan.queue.isEmpty }
            && stepsWhoseTurnItIs(key, record).contains {
                spec.steps[Int($0)].queue.isEmpty && isAllowed($0, spec, record)
            }
    }

    /// Puts each worker step whose turn has come into its queue.
    mutating func offerJobs(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard spec.hasWorkerSteps, record.status != .cancelling, record.revocation.isEmpty else { return }
        for step in stepsWhoseTurnItIs(key, record)
        where !spec.steps[Int(step)].queue.isEmpty && isAllowed(step, spec, record) {
            record.jobs.append(newJob(forStep: step, key, record, spec))

        }
        guard failJobsOfDeletedAgents(key, &record, spec) else { return }
        askForApprovals(key, &record, spec)
        offerJobs(key, &record, spec)
    }

    func newJob(forStep step: UInt32, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> JobRecord {
        var job = JobRecord()
        job.step = step
        job.isTurn = spec.isTurn
        job.queue = spec.steps[Int(step)].queue
        markOffered(&job)
        job.dueAt =
            ClusterTime(microseconds: record.queuedAt)
            .adding(milliseconds: UInt64(record.priority) * limits.priorityStepMilliseconds).microseconds
        if keepsJournal {
            job.agent = spec.steps[Int(step)].agent
            job.user = record.grant(of: spec).user
            job.claims = currentStep(step, of: key, record)?.step.claims ?? 0
            job.needsProtocolTwo = needsProtocolTwo(step: step, of: key)
            job.awaitsHistory = record.isFolded
            job.dueAt = depthFirstDueTime(of: record, for: job.user) ?? job.dueAt
        }
        if supportsWorkerVersions { classify(&job, key, record) }
        return job
    }

    func needsProtocolTwo(step: UInt32, of key: TaskKey) -> Bool {
        if tables.folds[key]?.protocolTwoSteps.contains(step) == true { return true }
        return checkpointRows(of: key, step: step).contains {
            let row = $0.value.record
            return row.hasWait || !row.rejectedBy.isEmpty || row.details.needsProtocolTwo(under: $0.key.name)
        }
    }

    /// The row that a report on a step goes to. A worker's step keeps one row, however often its task changes nodes.
    /// Only a resume leaves that row interrupted, and the step then gets a new one.
    func rowKey(ofStep step: UInt32, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> StepKey {
        if !spec.steps[Int(step)].queue.isEmpty, let current = currentStep(step, of: key, record),
            current.step.status != .interrupted
        {
            return current.key
        }
        return StepKey(task: key, step: step, attempt: record.attempt)
    }
}

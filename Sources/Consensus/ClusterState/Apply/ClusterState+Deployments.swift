import SwiftProtobuf

/// Chooses the version for the steps that no worker has claimed yet (`design/state.md` 43).
extension ClusterState {
    mutating func apply(_ command: QueueDeployed) -> Outcome {
        guard hasAgent(on: command.queue) else { return .rejected(.unknownAgent) }
        guard WorkerVersion.isValidOrEmpty(command.version) else { return .rejected(.invalid(field: "version")) }
        guard (command.version.isEmpty ? 100...100 : 1...100).contains(command.percent) else {
            return .rejected(.invalid(field: "percent"))
        }
        let key = BytesKey([entry.tenant.utf8, command.queue.utf8])
        let old = tables.queues[key]?.deployment ?? QueueDeployment()
        guard command.percent == 100 || !old.current.isEmpty,
            !command.isRollback || !command.version.isEmpty && Bytes.equal(command.version, old.rollbackTarget)
        else { return .rejected(.stale) }
        let new = old.deploying(command.version, percent: command.percent)
        changeQueue(key) { $0.deployment = new }
        recordDeployment(new, replacing: old, on: command.queue)
        // Only the share is stored in the jobs. Their versions follow from the deployment at each claim.
        let hasNewSteps = indexes.jobs.classesWithFolded(in: key).contains { $0.jobClass.kind != .bound }
        if hasNewSteps, new.canaryPercent > 0, new.canaryPercent != old.canaryPercent { startReview() }
        return .done(count: 1)
    }

    /// Sets what decides the version of a job's worker.
    func classify(_ job: inout JobRecord, _ key: TaskKey, _ record: TaskRecord) {
        let binding = record.binding(ofStep: job.step)
        guard binding == nil, currentStep(job.step, of: key, record)?.step.hasStarted != true else {
            job.kindCode = .bound
            job.version = binding?.version ?? ""
            return
        }
        let percent = queue(tenant: key.tenant, name: job.queue).deployment.canaryPercent
        if percent > 0 {
            job.kindCode = canaryBucket(of: key) < percent ? .canary : .new
        } else if job.kindCode == .bound {
            job.kindCode = .new
        }
    }

    /// From 0 to 99. The turns of a conversation share one, so that a version does not keep meeting the other's state.
    private func canaryBucket(of key: TaskKey) -> UInt64 {
        guard supportsVerdicts, let conversation = turn(of: key)?.conversation else {
            return Self.bucket(of: key, count: 100)
        }
        return conversation.digest.bucket(of: 100).value
    }

    /// Binds the steps that started before the upgrade, and applies a changed canary share. Returns whether that has
    /// changed the task.
    mutating func reviewVersions(of key: TaskKey) -> Bool {
        guard supportsWorkerVersions, var record = tables.tasks[key], !record.status.isTerminal, !record.hasRestore
        else { return false }
        let spec = spec(of: key)
        var hasChanged = false
        for step in spec.steps.indices where adoptStep(UInt32(step), key, &record, spec) { hasChanged = true }
        for place in record.jobs.indices {
            var job = record.jobs[place]
            classify(&job, key, record)
            guard job.kindCode != record.jobs[place].kindCode else { continue }
            record.jobs[place] = job
            hasChanged = true
        }
        guard hasChanged else { return false }
        entry.movesLeft = max(0, entry.movesLeft - 1)
        putTask(record, at: key)
        return true
    }
}

extension QueueDeployment {
    /// The version that gets all new steps after a rollback; empty if there is none.
    public var rollbackTarget: String { canary.isEmpty ? previous : current }

    fileprivate func deploying(_ version: String, percent: UInt32) -> QueueDeployment {
        var next = self
        next.canary = ""
        next.canaryPercent = 0
        guard !Bytes.equal(version, current) else { return next }
        if percent < 100 {
            next.canary = version
            next.canaryPercent = percent
        } else {
            next.current = version
            if !current.isEmpty || Bytes.equal(version, previous) { next.previous = current }
        }
        return next
    }
}

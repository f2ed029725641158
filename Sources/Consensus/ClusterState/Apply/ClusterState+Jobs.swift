import FoundationEssentials
import Raft
import SwiftProtobuf

/// Claims and reports of workers. A lease belongs to no node, so the death of a node does not end it.
extension ClusterState {
    mutating func apply(_ command: JobsClaimed) -> Outcome {
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        if revocation(of: command.grant, tenant: entry.tenant, needing: .manager) != nil { return .done(count: 0) }
        let queues = command.queues.map { BytesKey([entry.tenant.utf8, $0.utf8]) }
        let filter = JobFilter(command)
        var claimed: UInt64 = 0
        var bytes: UInt64 = 0
        for digest in command.leaseSha256 {
            guard let id = StateHash(bytes: digest), indexes.jobs.leases[id] == nil, indexes.replays.leases[id] == nil
            else { continue }
            let lease = newLease(digest, for: command)
            // A user waits for a dry replay, so it goes before the queue's backlog.
            if command.supportsDryReplay, startReplay(of: .dryReplay, in: queues, for: filter, under: lease) {
                entry.newLeases.append(id)
                claimed += 1
                continue
            }
            var found = chooseJob(in: queues, for: filter)
            // The review after a revocation may not have reached this task yet.
            while let task = found?.place.task, review(task) {
                found = entry.movesLeft > 0 ? chooseJob(in: queues, for: filter) : nil
            }
            guard let choice = found, mayStartWork else {
                // A backtest goes last and alone, because the response waits for its record.
                if claimed == 0, command.supportsBacktests,
                    startReplay(of: .backtest, in: queues, for: filter, under: lease)
                {
                    entry.newLeases.append(id)
                    claimed = 1
                }
                break
            }
            let next = choice.place
            if keepsJournal {
                bytes += claimedBytes(of: next, by: command)
                if claimed > 0, bytes > limits.claimBytes { break }
            }
            start(next, under: lease)
            recordClaim(choice)
            entry.newLeases.append(id)
            claimed += 1
        }
        if claimed > 0, command.hasOffer { useOffer(of: command) }
        return .done(count: claimed)
    }

    private func newLease(_ digest: Data, for command: JobsClaimed) -> Lease {
        var lease = Lease()
        lease.sha256 = digest
        lease.worker = command.worker
        lease.timeoutMilliseconds = command.timeoutMilliseconds
        lease.claimedWall = entry.wallTime
        lease.isProtocolTwo = command.isProtocolTwo
        lease.version = command.version
        lease.supportsDryReplay = command.supportsDryReplay
        if command.hasGrant { lease.grant = command.grant }
        return lease
    }

    /// About what the job adds to the claim's response, except for the results of other tasks.
    private func claimedBytes(of place: JobIndex.Place, by command: JobsClaimed) -> UInt64 {
        let parameters = spec(of: place.task).parameters.length
        guard !command.isProtocolTwo else { return parameters }
        let record = job(at: place).record
        return parameters + max(record.storedBytes, record.checkpointBytes)
    }

    /// A machine that is too busy to send heartbeats in time gets twice as long after each expiry.
    func lengthened(_ milliseconds: UInt32, afterExpiries expiries: UInt32) -> UInt32 {
        let doubled = UInt64(milliseconds) << min(expiries, 31)
        return max(milliseconds, UInt32(min(doubled, UInt64(limits.lengthenedLeaseMilliseconds))))
    }

    private func problem(with command: JobsClaimed) -> String? {
        if command.queues.count > limits.queues
            || command.queues.contains(where: { $0.utf8.count > limits.identifierBytes })
        {
            return "queues"
        }
        if command.agents.count > limits.agents
            || command.agents.contains(where: { $0.utf8.count > limits.identifierBytes })
        {
            return "agents"
        }
        if !(1...limits.nameBytes).contains(command.worker.utf8.count) { return "worker" }
        if !WorkerVersion.isValidOrEmpty(command.version) { return "version" }
        if !command.grant.isBounded(limits) { return "grant" }
        if !(1...limits.leaseMilliseconds).contains(command.timeoutMilliseconds) { return "timeout_milliseconds" }
        return command.leaseSha256.count > limits.jobsPerClaim ? "lease_sha256" : nil
    }

    private mutating func start(_ place: JobIndex.Place, under lease: Lease) {
        var (record, job) = job(at: place)
        let (key, spec) = (place.task, spec(of: place.task))
        bindAtStart(place.step, to: lease.version, key, &record, spec)
        record.jobs[job].lease = lease
        record.jobs[job].lease.timeoutMilliseconds = lengthened(
            lease.timeoutMilliseconds, afterExpiries: record.jobs[job].expiries)
        record.jobs[job].claims &+= 1
        reviewStreamParts(.openPart, ofStep: place.step, key, &record)
        if keepsJournal { record.jobs[job].agent = spec.steps[Int(place.step)].agent }
        if record.routeCode == .withWorkers, record.status != .cancelling { record.status = .executing }
        touch(&record)
        if record.startedWall == 0 {
            record.startedWall = entry.wallTime
            emit(.taskExecutionStarted, key, record, spec)
        }
        let stepKey = rowKey(ofStep: place.step, key, record, spec)
        var step = StepRecord()
        (step.status, step.startedWall) = (.running, entry.wallTime)
        if keepsJournal {
            var row = tables.steps[stepKey] ?? step
            row.claims = record.jobs[job].claims
            putStep(row, at: stepKey, of: &record)
        } else if tables.steps[stepKey] == nil {
            putStep(step, at: stepKey, of: &record)
        }
        emitStep(.agentStarted, key, record, spec, ordinal: place.step, step)
        putTask(record, at: key)
    }

    /// The record of a job's task, and the job's position in it.
    func job(at place: JobIndex.Place) -> (record: TaskRecord, job: Int) {
        guard let record = tables.tasks[place.task], let job = record.jobs.firstIndex(where: { $0.step == place.step })
        else { preconditionFailure("the index names live jobs") }
        return (record, job)
    }

    /// The job that this lease is for, if it is the task's step and the lease has not ended.
    func leasedJob(_ digest: Data, task id: String, step: UInt32) -> JobIndex.Place? {
        guard let place = StateHash(bytes: digest).flatMap({ indexes.jobs.leases[$0] }),
            place.task == TaskKey(tenant: entry.tenant, id: id), place.step == step
        else { return nil }
        return place
    }

    func leasedJob(of holder: StepHolder) -> JobIndex.Place? {
        leasedJob(holder.leaseSha256, task: holder.taskID, step: holder.step)
    }

    mutating func apply(_ command: JobReported) -> Outcome {
        var report = command.report
        guard let place = leasedJob(command.leaseSha256, task: report.taskID, step: report.step) else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        var (record, job) = job(at: place)
        let (key, spec) = (place.task, spec(of: place.task))
        guard [.completed, .failed, .retry].contains(report.outcomeCode) else {
            return .rejected(.invalid(field: "outcome_code"))
        }
        if command.hasExpectedUsage, !usage(ofStep: place.step, of: key).matches(command.expectedUsage) {
            return .rejected(.invalid(field: "expected_usage"))
        }
        if report.outcomeCode == .retry || record.status == .cancelling && report.outcomeCode != .completed
            || steps(of: key).contains(where: { $0.ordinal != place.step && $0.status?.isSettled != true })
        {
            report.clearFinish()
        }
        let commitsTurn = spec.isTurn && report.outcomeCode == .completed
        let version = record.jobs[job].lease.version
        if commitsTurn { report.finishTurn() }
        if command.hasConversation, let rejection = rejection(of: command.conversation, by: key, report) {
            return .rejected(rejection)
        }
        if case .uploaded? = report.result.content { return .rejected(.invalid(field: "result")) }
        if let rejection = rejection(ofContent: report, key, record, spec) { return .rejected(rejection) }
        guard command.forgotten.count <= limits.forgottenErrors else { return .rejected(.invalid(field: "forget")) }
        if report.outcomeCode == .retry, !report.sparesAttempt {
            guard hasAttemptsLeft(record.jobs[job], spec) else { return .rejected(.noAttemptsLeft) }
            record.jobs[job].failures += 1
            emitStep(.agentFailed, key, record, spec, ordinal: place.step, .with { $0.failure = report.failure })
        }
        forgetErrors(named: command.forgotten, ofStep: place.step, key, &record)
        if spec.asksForBudget, report.outcomeCode == .retry, report.failure.reasonCode == .budget {
            let cost = record.jobs[job].lease.uncoveredMicroUsd
            if record.status != .cancelling, askForBudget(covering: cost, forStep: place.step, key, &record, spec) {
                endLease(ofJob: job, key, &record, spec, as: .attemptWaiting)
                record.jobs.remove(at: job)
                continuePlan(key, &record, spec)
                putTask(record, at: key)
                return .task(key, currentRevision)
            }
        }
        let end: NoteCode =
            report.outcomeCode == .completed
            ? .attemptCompleted : report.sparesAttempt ? .attemptReleased : .attemptFailed
        endLease(ofJob: job, key, &record, spec, as: end, error: report.failure.message)
        if report.outcomeCode != .retry {
            record.jobs.remove(at: job)
            complete(report, key, &record, spec)
        } else if report.retryMilliseconds > 0 {
            let delay = min(report.retryMilliseconds, limits.retryMilliseconds)
            record.jobs[job].resumeAt = position.now.adding(milliseconds: delay).microseconds
        }
        if report.hasFinish {
            if record.isOnNode { announceRelease(of: key, record) }
            if commitsTurn { commitTurn(of: key, command.conversation, by: version) }
            finish(key, &record, spec, report.finish)
            if commitsTurn { completeMessages(takenBy: key) }
        } else {
            continuePlan(key, &record, spec)
            putTask(record, at: key)
        }
        return .task(key, currentRevision)
    }

    /// Whether the job may go back to its queue after one more failure.
    public func hasAttemptsLeft(_ job: JobRecord, _ spec: TaskSpec) -> Bool {
        job.failures < (spec.maxAttempts == 0 ? settings.defaultMaxAttempts : spec.maxAttempts) - 1
    }

    mutating func apply(_ command: LeasesExpired) -> Outcome {
        // A deposed leader has missed heartbeats that its successor received.
        guard command.proposerTerm == position.term.rawValue else { return .rejected(.stale) }
        guard command.leaseSha256.count <= limits.movesPerEntry else {
            return .rejected(.invalid(field: "lease_sha256"))
        }
        var expired: UInt64 = 0
        for digest in command.leaseSha256 {
            if expireReplay(leased: digest) { expired += 1 }
            guard let place = StateHash(bytes: digest).flatMap({ indexes.jobs.leases[$0] }) else { continue }
            expire(place)
            expired += 1
        }
        return .done(count: expired)
    }

    private mutating func expire(_ place: JobIndex.Place) {
        var (record, job) = job(at: place)
        let (key, spec) = (place.task, spec(of: place.task))
        endLease(ofJob: job, key, &record, spec, as: .attemptLost)
        if keepsJournal { record.jobs[job].expiries &+= 1 }
        record.jobs[job].losses &+= 1
        if record.jobs[job].losses > limits.interruptionsPerStep {
            var report = StepCompleted()
            (report.step, report.outcomeCode) = (place.step, .failed)
            report.summary =
                "\(record.jobs[job].losses) workers in a row stopped sending heartbeats before the next checkpoint"
            report.failure = Failure(.maxAttempts, message: report.summary)
            record.jobs.remove(at: job)
            complete(report, key, &record, spec)
        }
        continuePlan(key, &record, spec)
        putTask(record, at: key)
    }

    /// Takes a job from its worker, and adds the time of the lease to the step's duration.
    mutating func endLease(
        ofJob job: Int, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec, as end: NoteCode,
        error: String = ""
    ) {
        noteAttempt(record.jobs[job], as: end, error: error, key, &record)
        let (lease, stepKey) = (record.jobs[job].lease, rowKey(ofStep: record.jobs[job].step, key, record, spec))
        if var step = tables.steps[stepKey] {
            let elapsed = clock.age(of: lease.claimedWall)
            step.durationMilliseconds = step.durationMilliseconds.addingSaturated(elapsed / 1_000)
            if end != .attemptLost { step.endedLease = lease.sha256 }
            putStep(step, at: stepKey, of: &record)
        }
        record.jobs[job].clearLease()
        markOffered(&record.jobs[job])
        touch(&record)
    }
}

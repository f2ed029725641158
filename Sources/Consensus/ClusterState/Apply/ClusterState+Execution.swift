import Raft

/// What executors report. Each command names the epoch of its assignment; one that the task no longer has is fenced.
extension ClusterState {
    enum Claim {
        case valid(TaskKey, TaskRecord, TaskSpec)
        case refused(Outcome)
    }

    /// Whether the executor still has the task.
    mutating func claim(_ id: String, epoch: UInt64) -> Claim {
        guard let named = TaskKey(tenant: entry.tenant, id: id) else { return .refused(.rejected(.unknownTask)) }
        guard let (key, record) = tables.tasks.find(named) else { return .refused(.rejected(absence(of: named))) }
        if record.epoch == epoch, record.status.isTerminal { return .refused(.rejected(.wrongState(record.status))) }
        let isReleasing = !tables.work.isEmpty && tables.work[WorkKey(.release(record.boot))] != nil
        if record.epoch != epoch || !record.isOnNode || isReleasing {
            count { $0.fenced += 1 }
            return .refused(.rejected(.fenced(current: Epoch(record.epoch))))
        }
        return .valid(key, record, spec(of: key))
    }

    /// Why a task is not there.
    func absence(of key: TaskKey) -> Rejection {
        tombstone(key).map { .evicted($0.status, $0.revision) } ?? .unknownTask
    }

    mutating func apply(_ command: TaskStarted) -> Outcome {
        begin(command.taskID, epoch: command.epoch, steps: command.steps)
    }

    mutating func apply(_ command: StepStarted) -> Outcome {
        guard !command.steps.isEmpty else { return .rejected(.invalid(field: "steps")) }
        return begin(command.taskID, epoch: command.epoch, steps: command.steps)
    }

    private mutating func begin(_ id: String, epoch: UInt64, steps: [UInt32]) -> Outcome {
        switch claim(id, epoch: epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            if record.status == .cancelling { return .rejected(.wrongState(.cancelling)) }
            guard steps.count <= limits.stepCount else { return .rejected(.invalid(field: "steps")) }
            for step in steps {
                guard step < spec.steps.count, spec.steps[Int(step)].queue.isEmpty else {
                    return .rejected(.unknownStep)
                }
                if hasEnded(step, of: key, record) { return .rejected(.stepAlreadyCompleted) }
                guard isAllowed(step, spec, record) else { return .rejected(.notApproved) }
            }
            markStarted(key, &record, spec)
            touch(&record)
            askForApprovals(key, &record, spec)
            offerJobs(key, &record, spec)
            for step in steps { startStep(step, of: key, &record, spec) }
            putTask(record, at: key)
            return .task(key, currentRevision)
        }
    }

    /// Begins what was assigned in this entry. So the log knows what may run on a node before the node does, and a task that
    /// kills whoever begins it is found out however quick it is.
    mutating func beginAssigned() {
        guard machineVersion >= Self.promptStepsSince else { return }
        for case .assigned(let key, _) in entry.assignments.dropFirst(entry.earlierAssignments) {
            guard var record = tables.tasks[key], record.status == .assigned else { continue }
            // Its next node may have died in the same failure, and must not count as a second death.
            if record.nodeDeaths > 0, machineVersion >= Self.confirmedRestartSince { continue }
            let spec = spec(of: key)
            guard entry.movesLeft >= spec.steps.count else { return }
            markStarted(key, &record, spec)
            beginReadySteps(of: key, &record, spec)
            putTask(record, at: key)
        }
    }

    /// Begins each step whose turn has come, or asks for its approval. The caller writes the record.
    private mutating func beginReadySteps(of key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        askForApprovals(key, &record, spec)
        guard machineVersion >= Self.promptStepsSince, record.status == .executing else { return }
        offerJobs(key, &record, spec)
        for step in stepsWhoseTurnItIs(key, record)
        where entry.movesLeft > 0 && spec.steps[Int(step)].queue.isEmpty && isAllowed(step, spec, record) {
            entry.movesLeft -= 1
            startStep(step, of: key, &record, spec)
        }
    }

    private mutating func markStarted(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard record.status == .assigned else { return }
        record.status = .executing
        if record.startedWall == 0 { record.startedWall = entry.wallTime }
        emit(.taskExecutionStarted, key, record, spec)
    }

    /// Nothing more happens to the step in this attempt: it is settled, or the next one begins it again.
    private func hasEnded(_ ordinal: UInt32, of key: TaskKey, _ record: TaskRecord) -> Bool {
        guard let (stepKey, step) = currentStep(ordinal, of: key, record) else { return false }
        return step.status.isSettled || (step.status == .interrupted && stepKey.attempt == record.attempt)
    }

    private mutating func startStep(
        _ ordinal: UInt32, of key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec
    ) {
        let stepKey = StepKey(task: key, step: ordinal, attempt: record.attempt)
        // Named twice, or announced again: it runs already.
        guard tables.steps[stepKey] == nil else { return }
        bindAtStart(ordinal, to: "", key, &record, spec)
        var step = StepRecord()
        step.status = .running
        step.epoch = record.epoch
        step.nodeID = record.nodeID
        step.startedWall = entry.wallTime
        putStep(step, at: stepKey, of: &record)
        emitStep(.agentStarted, key, record, spec, ordinal: ordinal, step)
    }

    mutating func apply(_ command: StepCompleted) -> Outcome {
        switch claim(command.taskID, epoch: command.epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            if isOfWorker(command, key, record, spec) { return .rejected(.unknownStep) }
            if let rejection = rejection(of: command, key, record, spec) { return .rejected(rejection) }
            markStarted(key, &record, spec)
            touch(&record)
            complete(command, key, &record, spec)
            if command.hasFinish {
                finish(key, &record, spec, command.finish)
            } else {
                beginReadySteps(of: key, &record, spec)
                removeUpload(named: command.result, of: key)
                putTask(record, at: key)
            }
            return .task(key, currentRevision)
        }
    }

    /// An executor may only skip a worker's step, and only before it was offered.
    private func isOfWorker(_ command: StepCompleted, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> Bool {
        guard command.step < spec.steps.count, !spec.steps[Int(command.step)].queue.isEmpty else { return false }
        return command.outcomeCode != .skipped || record.job(ofStep: command.step) != nil
            || currentStep(command.step, of: key, record)?.step.status == .running
    }

    private func rejection(
        of command: StepCompleted, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec
    ) -> Rejection? {
        guard command.step < spec.steps.count else { return .unknownStep }
        guard StepStatus(command.outcomeCode) != nil else { return .invalid(field: "outcome_code") }
        if command.outcomeCode == .retry {
            guard !command.hasFinish else { return .invalid(field: "finish") }
            guard command.sparesAttempt || hasAttemptsLeft(record, allowed: spec.maxAttempts) else {
                return .noAttemptsLeft
            }
        }
        if hasEnded(command.step, of: key, record) { return .stepAlreadyCompleted }
        // A step that runs may wait for a word on what it does; it reports all the same.
        let isRunning = currentStep(command.step, of: key, record)?.step.status == .running
        guard isRunning || command.outcomeCode == .skipped || isAllowed(command.step, spec, record) else {
            return .notApproved
        }
        return rejection(ofContent: command, key, record, spec)
    }

    func rejection(
        ofContent command: StepCompleted, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec
    ) -> Rejection? {
        switch problem(with: command.result, of: key, record) {
        case nil: break
        case .tooLarge: return .tooLarge(limitBytes: record.resultLimitBytes)
        case .invalid: return .invalid(field: "result")
        }
        if command.summary.utf8.count > limits.summaryBytes { return .invalid(field: "summary") }
        if command.qualityPpm > 1_000_000 { return .invalid(field: "quality_ppm") }
        if !isBounded(command.failure) { return .invalid(field: "failure") }
        if !isBounded(command.usage) { return .invalid(field: "usage") }
        return command.hasFinish ? rejection(of: command.finish, key, record, spec, completing: command) : nil
    }

    func isBounded(_ failure: Failure) -> Bool {
        if case .UNRECOGNIZED = failure.reasonCode { return false }
        let subjectBytes = failure.reasonCode == .outcomeUnknown ? limits.checkpointNameBytes : limits.nameBytes
        return failure.message.utf8.count <= limits.messageBytes && failure.subject.utf8.count <= subjectBytes
    }

    func isBounded(_ usage: StepUsage) -> Bool {
        usage.provider.utf8.count <= limits.nameBytes && usage.model.utf8.count <= limits.nameBytes
    }

    mutating func complete(
        _ command: StepCompleted, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec
    ) {
        guard let status = StepStatus(command.outcomeCode) else { preconditionFailure("checked by `rejection`") }
        let stepKey = rowKey(ofStep: command.step, key, record, spec)
        var step = tables.steps[stepKey] ?? StepRecord()
        step.status = status
        if spec.steps[Int(command.step)].queue.isEmpty { (step.epoch, step.nodeID) = (record.epoch, record.nodeID) }
        if step.startedWall == 0 { step.startedWall = entry.wallTime }
        step.completedWall = entry.wallTime
        step.durationMilliseconds = step.durationMilliseconds.addingSaturated(command.durationMilliseconds)
        step.summary = command.summary
        if !command.result.isEmpty { step.result = keep(command.result, of: key) }
        if command.hasUsage { step.usage.add(command.usage) }
        if command.hasQualityPpm { step.qualityPpm = command.qualityPpm }
        if command.hasFailure { step.failure = command.failure }
        if status == .completed || status == .failed {
            recordVariant(in: &step, at: stepKey, record, hasFailed: status == .failed)
        }
        putStep(step, at: stepKey, of: &record)
        add(command.usage, to: &record)
        recordExample(step, ordinal: command.step, key, record, spec)
        if status.isSettled { record.approvals.removeAll { $0.step == command.step && $0.code == .awaited } }
        if status.isSettled { withdrawRequests(key, &record) { $0.step == command.step } }
        // The journal shows a worker's checkpoints, and a resume needs those of any step that has failed.
        let isKept = keepsJournal && (status == .failed || !spec.steps[Int(command.step)].queue.isEmpty)
        if status.isSettled, !isKept { removeCheckpoints(of: key, step: command.step, &record) }
        switch status {
        case .completed:
            record.stepsCompleted += 1
            forgiveDeaths(&record)
            emitStep(.agentCompleted, key, record, spec, ordinal: command.step, step)
        case .failed:
            emitStep(.agentFailed, key, record, spec, ordinal: command.step, step)
        case .interrupted:
            // A step that stops to wait for the approval that it has requested has not failed.
            let awaitsApproval = record.approval(ofStep: command.step).map {
                $0.code == .awaited && !$0.request.isEmpty
            }
            if awaitsApproval != true { emitStep(.agentFailed, key, record, spec, ordinal: command.step, step) }
            if command.sparesAttempt, record.usedAttempts > 0 { record.sparedAttempts += 1 }
            let pause = min(command.retryMilliseconds, limits.retryMilliseconds)
            record.resumeAt = max(record.resumeAt, position.now.adding(milliseconds: pause).microseconds)
        case .skipped:
            break
        case .running:
            preconditionFailure("no command completes a step as \(status.name)")
        }
    }

    /// Sums stop at their greatest value: a command must not overflow them.
    func add(_ usage: StepUsage, to record: inout TaskRecord) {
        record.inputTokens = record.inputTokens.addingSaturated(usage.inputTokens)
        record.outputTokens = record.outputTokens.addingSaturated(usage.outputTokens)
        record.costMicroUsd = record.costMicroUsd.addingSaturated(usage.costMicroUsd)
    }

    mutating func apply(_ command: UsageReported) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard isBounded(command.usage) else { return .rejected(.invalid(field: "usage")) }
        if command.hasBacktest {
            return book(command, onRun: command.backtest, ended: endReservation(bookedBy: command))
        }
        let cost = command.usage.costMicroUsd
        guard var record = tables.tasks[key] else {
            let rejection = absence(of: key)
            if case .evicted = rejection {
                count { $0.lateCostMicroUsd = $0.lateCostMicroUsd.addingSaturated(cost) }
            }
            guard let ended = endReservation(bookedBy: command) else { return .rejected(rejection) }
            book(cost, onBudgetsOf: ended)
            return .done(count: 1)
        }
        guard command.step < spec(of: key).steps.count else { return .rejected(.unknownStep) }
        _ = endReservation(bookedBy: command)
        if command.reservation != 0, let job = record.jobs.firstIndex(where: { $0.step == command.step && $0.hasLease })
        {
            record.jobs[job].lease.reservations.removeAll { $0.id == command.reservation }
        }
        if !record.reservations.isEmpty { record.reservations.removeAll { $0.id == command.reservation } }
        if command.isCurrent, currentStep(command.step, of: key, record)?.step.status == .running {
            book(command.usage, onStep: command.step, of: key, &record)
        } else {
            count { $0.lateCostMicroUsd = $0.lateCostMicroUsd.addingSaturated(cost) }
            add(command.usage, to: &record)
            record.lateCostMicroUsd = record.lateCostMicroUsd.addingSaturated(cost)
        }
        touch(&record)
        putTask(record, at: key)
        return .task(key, currentRevision)
    }
}

extension StepStatus {
    /// Nil for what is no outcome of a step.
    init?(_ outcome: StepOutcomeCode) {
        switch outcome {
        case .completed: self = .completed
        case .failed: self = .failed
        case .skipped: self = .skipped
        case .retry: self = .interrupted
        case .unspecified, .UNRECOGNIZED: return nil
        }
    }
}

extension UInt64 {
    func addingSaturated(_ other: UInt64) -> UInt64 {
        let (sum, overflowed) = addingReportingOverflow(other)
        return overflowed ? .max : sum
    }
}

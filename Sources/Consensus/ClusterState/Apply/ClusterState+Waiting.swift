import Raft
import SwiftProtobuf

/// Tasks that wait without a node: for their next attempt, or for a person's word.
extension ClusterState {
    mutating func apply(_ command: TaskParked) -> Outcome {
        switch claim(command.taskID, epoch: command.epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            let steps = steps(of: key)
            guard record.status == .executing,
                !steps.contains(where: { $0.status == .running && $0.plan.queue.isEmpty })
            else {
                return .rejected(.wrongState(record.status))
            }
            if steps.contains(where: { $0.status == .interrupted && $0.attempt == record.attempt }) {
                record.attempt += 1
            }
            if spec.hasWorkerSteps {
                removeUploads(of: key)
                (record.nodeID, record.bootID) = (0, 0)
                route(key, &record, spec)
                touch(&record)
                putTask(record, at: key)
                return .task(key, currentRevision)
            }
            let isAwaited = record.approvals.contains { $0.code == .awaited }
            // Whoever parks it may not know yet what was decided a moment ago: there is a step to run, or one to skip.
            let isDecided = !isAwaited && record.approvals.contains { $0.code == .rejected }
            let goesOn = isDecided || stepsWhoseTurnItIs(key, record).contains { isAllowed($0, spec, record) }
            guard goesOn || isAwaited else { return .rejected(.invalid(field: "task_id")) }
            removeUploads(of: key)
            requeue(&record, at: key, as: goesOn ? .pending : .waitingApproval)
            return .task(key, currentRevision)
        }
    }

    // MARK: Approvals

    func isAllowed(_ step: UInt32, _ spec: TaskSpec, _ record: TaskRecord) -> Bool {
        guard let approval = record.approval(ofStep: step) else { return !spec.steps[Int(step)].requiresApproval }
        return approval.code == .approved || approval.code == .rejected && approval.returnsRejection
    }

    /// Asks for each step as soon as its turn has come, while others still run. The caller writes the record.
    mutating func askForApprovals(_ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard spec.steps.contains(where: \.requiresApproval) else { return }
        for step in stepsWhoseTurnItIs(key, record)
        where spec.steps[Int(step)].requiresApproval && record.approval(ofStep: step) == nil {
            askForApproval(ofStep: step, key, &record, spec)
        }
    }

    /// - Parameter subject: what is to be decided, where it is not the step as a whole.
    mutating func askForApproval(
        ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec, subject: String = "",
        request: (name: String, repeats: UInt32) = ("", 0)
    ) {
        record.approvals.removeAll { $0.step == step }
        record.approvals.append(
            .with {
                $0.step = step
                $0.code = .awaited
                $0.askedWall = entry.wallTime
                $0.subject = subject
                ($0.request, $0.repeats) = request
            })
        emitStep(.approvalRequired, key, record, spec, ordinal: step, .with { $0.summary = subject })
    }

    mutating func apply(_ command: StepDecided) -> Outcome {
        let idempotency: IdempotencySlot?
        switch lookUp(command.hasIdempotency ? command.idempotency : nil) {
        case .answered(let outcome): return outcome
        case .fresh(let slot): idempotency = slot
        }
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard var record = tables.tasks[key] else { return .rejected(absence(of: key)) }
        guard (1...limits.principalBytes).contains(command.decidedBy.utf8.count) else {
            return .rejected(.invalid(field: "decided_by"))
        }
        guard command.reason.utf8.count <= limits.messageBytes else { return .rejected(.invalid(field: "reason")) }
        let spec = spec(of: key)
        guard let step = spec.steps.firstIndex(where: { Bytes.equal($0.id, command.stepID) }) else {
            return .rejected(.unknownStep)
        }
        if record.approvalWaits.contains(where: { $0.step == step }) {
            let named = record.openApprovals.filter {
                $0.step == step && (command.request.isEmpty || Bytes.equal(command.request, $0.requestID))
            }
            guard let request = named.first else { return .rejected(.stale) }
            guard named.count == 1 || !command.request.isEmpty else { return .rejected(.invalid(field: "request")) }
            if !request.waitName.isEmpty {
                guard !isOverdue(request) else { return .rejected(.wrongState(record.status)) }
                guard command.budgetMicroUsd == 0 else { return .rejected(.invalid(field: "budget_usd")) }
                if let rejection = makeRoom(for: idempotency) { return .rejected(rejection) }
                decide(approvalWait: request, by: command, key, &record)
                putTask(record, at: key)
                remember(idempotency, key, currentRevision)
                return .task(key, currentRevision)
            }
        }
        guard !record.status.isTerminal, record.status != .cancelling,
            let place = record.approvals.firstIndex(where: { $0.step == step && $0.code == .awaited })
        else { return .rejected(.wrongState(record.status)) }
        guard command.request.isEmpty || Bytes.equal(command.request, record.approvals[place].requestID) else {
            return .rejected(.stale)
        }
        let change = budgetChange(approving: record.approvals[place], of: key, with: command.budgetMicroUsd)
        guard command.budgetMicroUsd == 0 || change != nil else { return .rejected(.invalid(field: "budget_usd")) }
        if let rejection = makeRoom(for: idempotency) { return .rejected(rejection) }

        decide(approvalAt: place, by: command, hasTimedOut: false, key, &record, spec)
        putTask(record, at: key)
        if command.isApproved, let (holder, amount) = change {
            setBudget(of: holder, to: amount, by: command.decidedBy)
        }
        remember(idempotency, key, currentRevision)
        return .task(key, currentRevision)
    }

    /// The caller writes the record.
    mutating func decide(
        approvalAt place: Int, by command: StepDecided, hasTimedOut: Bool, _ key: TaskKey, _ record: inout TaskRecord,
        _ spec: TaskSpec
    ) {
        let step = record.approvals[place].step
        recordDecision(on: record.approvals[place], by: command, hasTimedOut: hasTimedOut, key, &record)
        record.approvals[place].code = command.isApproved ? .approved : .rejected
        record.approvals[place].decidedBy = command.decidedBy
        record.approvals[place].reason = command.reason
        record.approvals[place].decidedWall = entry.wallTime
        noteApproval(record.approvals[place], key, &record, spec)
        // What may be done again is announced again.
        record.effects.removeAll { $0.step == step && $0.stateCode == .uncertain }
        touch(&record)
        if !command.isApproved {
            if !record.approvals[place].returnsRejection { refuse(step, of: key, &record, spec, command) }
        } else if machineVersion >= Self.approvalEventsSince {
            emitStep(
                .approvalGiven, key, record, spec, ordinal: step, .with { $0.summary = command.reason },
                decidedBy: command.decidedBy)
        }
        continueAfterWait(key, &record, spec)
    }

    /// What was rejected has failed. Whoever runs the task next skips what needed it.
    private mutating func refuse(
        _ ordinal: UInt32, of key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec, _ command: StepDecided
    ) {
        let stepKey = rowKey(ofStep: ordinal, key, record, spec)
        var step = spec.steps[Int(ordinal)].queue.isEmpty ? StepRecord() : tables.steps[stepKey] ?? StepRecord()
        if !keepsJournal { removeCheckpoints(of: key, step: ordinal, &record) }
        withdrawRequests(key, &record) { $0.step == ordinal }
        step.status = .failed
        if step.startedWall == 0 { step.startedWall = entry.wallTime }
        step.completedWall = entry.wallTime
        step.failure = Failure(.rejected, message: command.reason, subject: command.decidedBy)
        putStep(step, at: stepKey, of: &record)
        emitStep(.agentFailed, key, record, spec, ordinal: ordinal, step)
    }
}

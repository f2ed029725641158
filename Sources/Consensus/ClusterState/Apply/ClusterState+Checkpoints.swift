import FoundationEssentials
import Raft
import SwiftProtobuf

/// Named values and approvals within a step, so that its next run continues where this one stopped
/// (`design/state.md` 31).
extension ClusterState {
    /// The outcome counts the checkpoints that it stored: 0 if the name was taken.
    mutating func apply(_ command: CheckpointSaved) -> Outcome {
        switch claim(command.holder) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, _):
            guard (1...limits.checkpointNameBytes).contains(command.name.utf8.count), isBounded(command.usage) else {
                return .rejected(.invalid(field: "name"))
            }
            let place = CheckpointKey(key, step: command.holder.step, name: command.name)
            guard tables.checkpoints[place] == nil else { return .done(count: 0) }
            if let rejection = rejection(ofCheckpoint: command.value, record) { return .rejected(rejection) }
            let value = keep(command.value)
            putCheckpoint(.with { $0.value = value }, at: place, of: &record)
            if command.hasUsage {
                book(command.usage, onStep: command.holder.step, of: key, &record)
                touch(&record)
            }
            // The step makes progress, so it is not what stopped its earlier workers or nodes.
            if let job = record.jobs.firstIndex(where: { $0.step == command.holder.step }) {
                record.jobs[job].losses = 0
            } else {
                forgiveDeaths(&record)
            }
            putTask(record, at: key)
            return .done(count: 1)
        }
    }

    mutating func apply(_ command: ApprovalRequested) -> Outcome {
        switch claim(command.holder) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            let step = command.holder.step
            guard (1...limits.checkpointNameBytes).contains(command.name.utf8.count) else {
                return .rejected(.invalid(field: "name"))
            }
            guard (1...limits.messageBytes).contains(command.subject.utf8.count) else {
                return .rejected(.invalid(field: "subject"))
            }
            if let rejection = rejection(ofCheckpoint: command.details, record) { return .rejected(rejection) }
            // It replaces an earlier request of this name, also an approved one: that was about something else.
            var request = CheckpointRecord()
            (request.value, request.subject) = (keep(command.details), command.subject)
            let place = CheckpointKey(key, step: step, isApproval: true, name: command.name)
            request.repeats = tables.checkpoints[place].map { $0.repeats &+ 1 } ?? 0
            putCheckpoint(request, at: place, of: &record)
            touch(&record)
            askForApproval(
                ofStep: step, key, &record, spec, subject: command.subject, request: (command.name, request.repeats))
            if let job = record.jobs.firstIndex(where: { $0.step == step }) {
                endLease(ofJob: job, key, &record, spec, isByWorker: true)
                record.jobs.remove(at: job)
                continuePlan(key, &record, spec)
            }
            putTask(record, at: key)
            return .task(key, currentRevision)
        }
    }

    /// Notes a user's approval in the request that the step made.
    mutating func grant(_ approval: ApprovalRecord, by command: StepDecided, _ key: TaskKey, _ record: inout TaskRecord)
    {
        let place = CheckpointKey(key, step: approval.step, isApproval: true, name: approval.request)
        guard var request = tables.checkpoints[place] else { return }
        (request.approvedBy, request.reason) = (command.decidedBy, command.reason)
        putCheckpoint(request, at: place, of: &record)
    }

    /// Whether the worker or the executor still runs the step.
    private mutating func claim(_ holder: StepHolder) -> Claim {
        guard holder.leaseSha256.isEmpty else {
            guard let place = leasedJob(holder.leaseSha256, task: holder.taskID, step: holder.step) else {
                return .refused(.rejected(.fenced(current: Epoch(0))))
            }
            return .valid(place.task, job(at: place).record, spec(of: place.task))
        }
        let claim = claim(holder.taskID, epoch: holder.epoch)
        guard case .valid(let key, let record, let spec) = claim else { return claim }
        guard holder.step < spec.steps.count, spec.steps[Int(holder.step)].queue.isEmpty else {
            return .refused(.rejected(.unknownStep))
        }
        guard record.status == .executing, currentStep(holder.step, of: key, record)?.step.status == .running else {
            return .refused(.rejected(.wrongState(record.status)))
        }
        return claim
    }

    private func rejection(ofCheckpoint value: Payload, _ record: TaskRecord) -> Rejection? {
        switch value.problem(limit: limits.checkpointBytes) {
        case .tooLarge: return .tooLarge(limitBytes: limits.checkpointBytes)
        case .invalid: return .invalid(field: "value")
        case nil: break
        }
        if record.checkpoints >= limits.checkpointsPerTask { return .tooMany(limit: UInt64(limits.checkpointsPerTask)) }
        let fits = record.checkpointBytes + value.length <= limits.checkpointBytesPerTask
        return fits ? nil : .tooLarge(limitBytes: limits.checkpointBytesPerTask)
    }

    /// Adds a cost to a running step and to its task.
    mutating func book(_ usage: StepUsage, onStep ordinal: UInt32, of key: TaskKey, _ record: inout TaskRecord) {
        guard var current = currentStep(ordinal, of: key, record) else { preconditionFailure("the step is running") }
        current.step.usage.add(usage)
        putStep(current.step, at: current.key, of: &record)
        add(usage, to: &record)
    }

    /// - Parameter step: nil for all steps.
    mutating func removeCheckpoints(of key: TaskKey, step: UInt32? = nil, _ record: inout TaskRecord) {
        guard record.checkpoints > 0 else { return }
        for row in checkpointRows(of: key, step: step) { removeCheckpoint(row.key, of: &record) }
    }

    func checkpointRows(of key: TaskKey, step: UInt32?) -> some Sequence<
        (key: CheckpointKey, value: Row<CheckpointRecord>)
    > {
        tables.checkpoints.rows.from(CheckpointKey(key, step: step ?? 0)).lazy.prefix {
            $0.key.task == key && (step == nil || $0.key.step == step)
        }
    }
}

extension StepUsage {
    /// Sums the figures. The provider and the model are those of the last call that names them.
    mutating func add(_ other: StepUsage) {
        if !other.provider.isEmpty { provider = other.provider }
        if !other.model.isEmpty { model = other.model }
        inputTokens = inputTokens.addingSaturated(other.inputTokens)
        outputTokens = outputTokens.addingSaturated(other.outputTokens)
        costMicroUsd = costMicroUsd.addingSaturated(other.costMicroUsd)
    }
}

extension ApprovalRecord {
    /// Tells the requests of one step apart, also those with the same name; empty unless the step made one.
    public var requestID: String { repeats == 0 ? request : "\(request)#\(UInt64(repeats) + 1)" }
}

import Raft
import SwiftProtobuf

/// What steps do outside the cluster: announced before it happens and confirmed after, so that whoever runs the step next knows
/// of it (`design/state.md` 18).
extension ClusterState {
    mutating func apply(_ command: EffectIntended) -> Outcome {
        switch claim(command.taskID, epoch: command.epoch) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
            guard command.step < spec.steps.count else { return .rejected(.unknownStep) }
            guard record.status == .executing,
                currentStep(command.step, of: key, record)?.step.status == .running
            else { return .rejected(.wrongState(record.status)) }
            let known = record.place(ofEffect: command.key, step: command.step)
            guard known != nil || record.effects.count < limits.effectsPerTask else {
                return .rejected(.invalid(field: "effects"))
            }
            if let known, !record.effects[known].isOpen(for: command) { return .task(key, record.lastRevision) }
            announce(command, at: known, key, &record, spec)
            touch(&record)
            putTask(record, at: key)
            return .task(key, currentRevision)
        }
    }

    private mutating func announce(
        _ command: EffectIntended, at known: Int?, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec
    ) {
        var effect = known.map { record.effects[$0] } ?? EffectRecord()
        effect.step = command.step
        effect.key = command.key
        effect.repeatCode = command.repeatCode
        effect.description_p = command.description_p
        effect.isRepeated = known != nil
        if known != nil, command.repeatCode == .unsafe {
            // Whoever announced it before may still say that it is done.
            effect.stateCode = .uncertain
            askForApproval(ofStep: command.step, key, &record, spec, subject: command.description_p)
        } else {
            effect.stateCode = .intended
            effect.announcement = command.announcement
            effect.intendedWall = entry.wallTime
        }
        if let known { record.effects[known] = effect } else { record.effects.append(effect) }
    }

    mutating func apply(_ command: EffectDone) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard var record = tables.tasks[key] else { return .rejected(absence(of: key)) }
        guard command.outcome.utf8.count <= limits.effectOutcomeBytes else {
            return .rejected(.invalid(field: "outcome"))
        }
        guard let place = record.place(ofEffect: command.key, step: command.step),
            record.effects[place].announcement == command.announcement
        else { return .rejected(.stale) }
        guard record.effects[place].stateCode != .done else { return .task(key, record.lastRevision) }
        record.effects[place].stateCode = .done
        record.effects[place].outcome = command.outcome
        record.effects[place].doneWall = entry.wallTime
        touch(&record)
        putTask(record, at: key)
        return .task(key, currentRevision)
    }

    private func problem(with command: EffectIntended) -> String? {
        if !(1...limits.identifierBytes).contains(command.key.utf8.count) { return "key" }
        if !(1...limits.effectOutcomeBytes).contains(command.description_p.utf8.count) { return "description" }
        switch command.repeatCode {
        case .idempotent, .verifiable, .unsafe: return nil
        case .unspecified, .UNRECOGNIZED: return "repeat_code"
        }
    }
}

extension EffectRecord {
    /// Whether another run of the step had announced it before, and nobody has said what came of it.
    fileprivate func isOpen(for command: EffectIntended) -> Bool {
        stateCode == .intended && announcement != command.announcement
    }
}

extension TaskRecord {
    fileprivate func place(ofEffect key: String, step: UInt32) -> Int? {
        effects.firstIndex { $0.step == step && Bytes.equal($0.key, key) }
    }

    /// What a step has announced under a key; nil if it has not.
    public func effect(_ key: String, ofStep step: UInt32) -> EffectRecord? {
        place(ofEffect: key, step: step).map { effects[$0] }
    }
}

import FoundationEssentials
import Raft
import SwiftProtobuf

/// Model responses as checkpoints. The log numbers the occurrences of a request, so calls through different nodes never
/// share a response.
extension ClusterState {
    mutating func apply(_ command: ModelResponseSaved) -> Outcome {
        var saved = command.checkpoint
        let holder = saved.holder
        let caller = saved.details.modelCaller
        guard let key = leasedJob(holder.leaseSha256, task: holder.taskID, step: holder.step)?.task else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        guard isValid(caller, under: holder), saved.details.contentCode == .value else {
            return .rejected(.invalid(field: "caller"))
        }
        if let match = modelResponse(to: saved.name, for: caller, of: key, step: holder.step), match.kind == .repeated {
            return .done(count: match.occurrence)
        }
        let occurrence = UInt64(occurrences(of: saved.name, key, step: holder.step).count + 1)
        saved.name = ModelResponseMatch.name(of: saved.name, occurrence: occurrence)
        let outcome = apply(saved)
        guard case .done = outcome else { return outcome }
        let superseded = CheckpointKey(key, step: holder.step, name: command.supersedes)
        if var row = tables.checkpoints[superseded], row.isModelResponse, var record = tables.tasks[key] {
            row.details.modelCaller.isSuperseded = true
            putCheckpoint(row, at: superseded, of: &record)
            putTask(record, at: key)
        }
        return .done(count: occurrence)
    }

    mutating func apply(_ command: ModelResponseTaken) -> Outcome {
        let holder = command.holder
        if let replay = leasedReplay(of: holder) { return take(command, for: replay) }
        guard let place = leasedJob(holder.leaseSha256, task: holder.taskID, step: holder.step) else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        guard isValid(command.caller, under: holder) else { return .rejected(.invalid(field: "caller")) }
        guard let match = modelResponse(to: command.request, for: command.caller, of: place.task, step: holder.step),
            match.kind != .otherBranch || command.acceptsOtherBranch
        else { return .done(count: 0) }
        let name = ModelResponseMatch.name(of: command.request, occurrence: match.occurrence)
        let rowKey = CheckpointKey(place.task, step: holder.step, name: name)
        guard var row = tables.checkpoints[rowKey] else { preconditionFailure("a match names a row") }
        let leased = job(at: place)
        var record = leased.record
        if match.kind == .otherBranch { record.jobs[leased.job].lease.movedModelCalls = true }
        row.details.modelCaller = command.caller
        putCheckpoint(row, at: rowKey, of: &record)
        putTask(record, at: place.task)
        return .done(count: match.occurrence)
    }

    /// A dry replay notes what it has got in its own row, and leaves the task's rows as they are.
    private mutating func take(_ command: ModelResponseTaken, for replay: ReplayRecord) -> Outcome {
        guard isValid(command.caller, under: command.holder) else { return .rejected(.invalid(field: "caller")) }
        if replay.job.hasBacktest { return takeRecorded(command, for: replay) }
        let step = replay.job.step
        guard let key = replay.task,
            let match = modelResponse(to: command.request, for: command.caller, of: key, step: step),
            match.kind != .otherBranch || command.acceptsOtherBranch
        else { return .done(count: 0) }
        guard match.kind != .repeated else { return .done(count: match.occurrence) }
        let name = ModelResponseMatch.name(of: command.request, occurrence: match.occurrence)
        guard let row = checkpoint(name, of: key, step: step) else { preconditionFailure("a match names a row") }
        var taken = TakenResponse()
        taken.sequence = row.sequence
        taken.callID = command.caller.callID
        var replay = replay
        replay.taken.append(taken)
        if match.kind == .otherBranch { replay.job.lease.movedModelCalls = true }
        putReplay(replay)
        return .done(count: match.occurrence)
    }

    private func isValid(_ caller: ModelCaller, under holder: StepHolder) -> Bool {
        caller.leaseSha256 == holder.leaseSha256 && caller.checkpoint.utf8.count <= limits.checkpointNameBytes
            && (1...limits.identifierBytes).contains(caller.callID.utf8.count)
            && caller.branch.utf8.count <= limits.identifierBytes
    }
}

import FoundationEssentials
import Raft
import SwiftProtobuf

/// Dry replays (`design/state.md` 44). Their leases have their own index, so every command that changes a task rejects them.
extension ClusterState {
    mutating func apply(_ command: ReplayRequested) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard let task = task(key) else { return .rejected(absence(of: key)) }
        guard WorkerVersion.isValid(command.version) else { return .rejected(.invalid(field: "version")) }
        guard task.spec.isWorkerStep(command.step) else { return .rejected(.unknownStep) }
        var replay = ReplayRecord()
        replay.tenant = key.tenant
        replay.taskID = key.id
        replay.job = nextJob(forStep: command.step, of: task).record
        replay.job.kindCode = .dryReplay
        replay.job.version = command.version
        replay.job.dueAt = freeReplayKey
        replay.expiresAt = position.now.adding(milliseconds: limits.replayMilliseconds).microseconds
        guard hasReplayRoom(for: replay.job.user) else { return .rejected(.tooMany(limit: UInt64(limits.replays))) }
        putReplay(replay)
        if var record = tables.tasks[key], record.isFolded {
            record.needsUnfold = true
            putTask(record, at: key)
        }
        return .done(count: replay.job.dueAt)
    }

    /// The entry's revision, unless runs of a backtest have taken it.
    var freeReplayKey: UInt64 {
        var key = currentRevision.rawValue
        while replay(key) != nil { key &+= 1 }
        return key
    }

    /// Leases the oldest replay that the worker can run. Returns whether there was one.
    mutating func startReplay(
        of kind: JobKindCode, in queues: [BytesKey], for filter: JobFilter, under lease: Lease
    ) -> Bool {
        let firsts = queues.compactMap { queue in
            indexes.replays.first(in: queue) { $0.kind == kind && filter.accepts($0, in: self) }
        }
        guard let id = firsts.map(\.dueAt).min(), var replay = replay(id) else { return false }
        replay.job.lease = lease
        replay.job.lease.timeoutMilliseconds = lengthened(lease.timeoutMilliseconds, afterExpiries: replay.job.losses)
        if kind == .backtest {
            replay.expiresAt = position.now.adding(milliseconds: BacktestLimits.runMilliseconds).microseconds
        }
        putReplay(replay)
        return true
    }

    mutating func apply(_ command: ReplayReported) -> Outcome {
        guard let replay = leasedReplay(of: command.holder) else { return .rejected(.fenced(current: Epoch(0))) }
        if case .UNRECOGNIZED = command.outcomeCode { return .rejected(.invalid(field: "outcome_code")) }
        guard command.message.utf8.count <= limits.messageBytes else { return .rejected(.invalid(field: "message")) }
        let report = command.hasBacktest ? command.backtest : nil
        if let report, !isValid(report, at: replay.job.backtest) { return .rejected(.invalid(field: "backtest")) }
        endLease(of: replay, as: command.outcomeCode, message: command.message, report: report)
        return .done(count: 1)
    }

    /// Returns false if this is not the lease of a replay.
    mutating func expireReplay(leased digest: Data) -> Bool {
        guard var replay = replay(leased: digest) else { return false }
        replay.job.clearLease()
        replay.job.losses += 1
        endLease(
            of: replay, as: replay.job.losses < limits.replayLosses ? .undecided : .failed,
            message: "\(replay.job.losses) workers in a row stopped sending heartbeats during the dry replay")
        return true
    }

    private mutating func endLease(
        of replay: ReplayRecord, as outcome: ReplayOutcomeCode, message: String, report: BacktestReport? = nil
    ) {
        var replay = replay
        replay.taken = []
        replay.madePaidCalls = false
        replay.outcomeCode = outcome
        if outcome == .undecided {
            replay.job.clearLease()
        } else {
            replay.message = message
            replay.expiresAt = position.now.adding(milliseconds: limits.replayOutcomeMilliseconds).microseconds
        }
        putReplay(replay)
        guard replay.job.hasBacktest else { return }
        if outcome == .undecided {
            restartRun(at: replay.job.backtest)
        } else {
            endRun(at: replay.job.backtest, with: report ?? BacktestReport(failure: message))
        }
    }

    func leasedReplay(of holder: StepHolder) -> ReplayRecord? {
        guard let replay = replay(leased: holder.leaseSha256), replay.job.step == holder.step,
            replay.task == TaskKey(tenant: entry.tenant, id: holder.taskID)
        else { return nil }
        return replay
    }

    mutating func putReplay(_ replay: ReplayRecord) {
        let key = NumberKey(replay.job.dueAt)
        indexes.replayChanged(key, from: tables.replays[key], to: replay)
        tables.replays.put(replay, at: key, &entry.changes)
    }

    mutating func removeReplay(_ key: NumberKey) {
        guard let row = tables.replays.remove(key, &entry.changes) else { return }
        indexes.replayChanged(key, from: row.record, to: nil)
        // The replay has kept the task's rows in memory.
        guard let task = row.record.task, var record = tables.tasks[task], record.keepsRows else { return }
        record.keepsRows = false
        putTask(record, at: task)
    }
}

extension ReplayRecord {
    var task: TaskKey? { TaskKey(tenant: tenant, id: taskID) }

    /// Its job, until it has an outcome.
    var openJobs: [JobRecord] { outcomeCode == .undecided ? [job] : [] }
}

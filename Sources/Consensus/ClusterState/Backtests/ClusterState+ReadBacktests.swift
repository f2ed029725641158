import FoundationEssentials
import SwiftProtobuf

extension ClusterState {
    /// The oldest first.
    public var backtests: [BacktestRecord] { tables.backtests.rows.map(\.value.record) }

    /// Rises when a backtest is written or removed. It is not replicated.
    public var backtestChangeCount: UInt64 { tables.backtests.changeCount }

    public func backtest(_ id: UInt64) -> BacktestRecord? { tables.backtests[NumberKey(id)] }

    /// Whether the job is a run that repeats its task unchanged, with new model responses.
    public func isControlRun(_ job: JobRecord) -> Bool {
        guard job.kindCode == .backtest, let runs = backtest(job.backtest.backtest)?.runs else { return false }
        return runs.indices.contains(Int(job.backtest.run)) && runs[Int(job.backtest.run)].isControl
    }

    /// Nil before the run's end, after 30 days, and once its task is deleted.
    public func comparison(ofRun number: Int, in backtest: BacktestRecord) -> BacktestComparison? {
        tables.documents[comparisonKey(ofRun: number, in: backtest)].flatMap {
            try? BacktestComparison(serializedBytes: $0.body)
        }
    }

    /// The IDs of the next scorers for one `TasksErased`. Its deletion removes a scorer from this list.
    public func orphanedScorers(tenant: String) -> [String] {
        documents(tenant, DocumentName.orphanedScorer).prefix(ConversationLimits.erasedTasksPerCommand).map(\.id)
    }

    func comparisonKey(ofRun number: Int, in backtest: BacktestRecord) -> BytesKey {
        documentKey(backtest.tenant, DocumentName.comparison, "\(backtest.name)/\(number)")
    }

    /// The recorded task has usually left the state. This one has only the agent, and the backtest's user and team.
    func placeholderTask(_ key: TaskKey, forRun job: JobRecord) -> TaskView? {
        guard let backtest = backtest(job.backtest.backtest) else { return nil }
        var step = PlanStep()
        step.agent = job.agent
        step.queue = job.queue
        var spec = TaskSpec()
        spec.steps = Array(repeating: step, count: Int(job.step) + 1)
        spec.createdBy = backtest.spec.grant.user
        spec.team = backtest.spec.team
        var record = TaskRecord()
        record.status = .completed
        record.grant = backtest.spec.grant
        record.createdRevision = backtest.id
        return TaskView(key: key, heldSpec: TaskRow(spec, encoded: []), record: record)
    }
}

extension JobView {
    /// Nil unless the job is a run of a backtest.
    public var backtestPlace: BacktestPlace? { record.kindCode == .backtest ? record.backtest : nil }

    /// For a step, whether the cluster keeps what a backtest of it needs.
    public var isRecorded: Bool { task.record.binding(ofStep: record.step)?.recordDays ?? 0 > 0 }

    /// The same lease on the task of a record, with the number of its last attempt.
    public func on(_ task: TaskView, attempt: UInt32) -> JobView {
        var job = record
        job.claims = attempt
        return JobView(task: task, record: job)
    }
}

extension TaskRecord {
    /// How long PostgreSQL keeps the task's record for backtests; 0 if it has none.
    public var recordDays: UInt32 {
        status == .completed && !isResumable ? bindings.lazy.map(\.recordDays).max() ?? 0 : 0
    }
}

import FoundationEssentials
import SwiftProtobuf

extension ClusterState {
    /// - Parameter id: the count in the outcome of its request.
    public func replay(_ id: UInt64) -> ReplayRecord? { tables.replays[NumberKey(id)] }

    /// The job of a step or of a dry replay. Nil once the lease has ended.
    public func readableJob(leased id: StateHash) -> JobView? {
        job(leased: id) ?? indexes.replays.leases[id].flatMap(replayView)
    }

    /// Every dry replay that a worker has.
    public var leasedReplays: [JobView] { indexes.replays.leases.compactMap { replayView($0.value) } }

    /// Whether this lease has reported the outcome of a dry replay that is still kept.
    public func hasReportedReplay(leased id: StateHash) -> Bool {
        tables.replays.rows.contains { $0.value.record.outcomeCode != .undecided && $0.value.record.job.leaseID == id }
    }

    /// The job that the next attempt of a worker's step would have, without a lease.
    public func nextJob(forStep step: UInt32, of task: TaskView) -> JobView {
        var job = newJob(forStep: step, task.key, task.record, task.spec)
        job.claims &+= 1
        return JobView(task: task, record: job)
    }

    func replay(leased digest: Data) -> ReplayRecord? {
        StateHash(bytes: digest).flatMap { indexes.replays.leases[$0] }.flatMap { replay($0.dueAt) }
    }

    /// A replay can outlive its task and its agent, and then reads nothing.
    private func replayView(_ place: JobIndex.Place) -> JobView? {
        guard let job = replay(place.dueAt)?.job else { return nil }
        if job.kindCode == .backtest {
            return placeholderTask(place.task, forRun: job).map { JobView(task: $0, record: job) }
        }
        guard let task = task(place.task), task.spec.isWorkerStep(job.step),
            !isDeleted(agent: job.agent, for: task)
        else { return nil }
        return JobView(task: task, record: job)
    }
}

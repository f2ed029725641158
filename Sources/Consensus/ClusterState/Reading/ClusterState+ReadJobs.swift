import SwiftProtobuf

/// A step that workers run, with its task.
public struct JobView: Sendable {
    public let task: TaskView
    public let record: JobRecord

    public var isDryReplay: Bool { record.kindCode == .dryReplay || record.kindCode == .backtest }
}

/// A checkpoint or an approval request of a step.
public struct CheckpointView: Sendable {
    public let name: String
    public let isApproval: Bool
    public let record: CheckpointRecord
}

extension ClusterState {
    /// Nil once the lease has ended.
    public func job(leased id: StateHash) -> JobView? { indexes.jobs.leases[id].flatMap(view) }

    /// Every job that a worker has.
    public var leasedJobs: some Sequence<JobView> { indexes.jobs.leases.lazy.compactMap { view($0.value) } }

    /// The waiting job that is due first.
    public func firstJob(tenant: String, queue: String) -> JobView? {
        indexes.jobs.first(in: BytesKey([tenant.utf8, queue.utf8]), where: { _ in true }).flatMap(view)
    }

    /// The classes of a queue that have jobs which can be claimed now.
    public func jobClasses(tenant: String, queue: String) -> [(jobClass: JobClass, waiting: Int)] {
        let key = BytesKey([tenant.utf8, queue.utf8])
        let replays = indexes.replays.classes(in: key)
        guard mayStartWork, !isThrottled(key) else { return replays }
        let classes = indexes.jobs.classes(in: key)
        guard areLeasesLimited || isBrakePossible else { return replays + classes }
        return replays
            + classes.filter { indexes.jobs.turn(after: "", among: [$0.jobClass], mayLease: mayLease) != nil }
    }

    public func queue(tenant: String, name: String) -> QueueRecord {
        tables.queues[BytesKey([tenant.utf8, name.utf8])] ?? QueueRecord()
    }

    public func jobCounts(tenant: String, queue: String) -> QueueCounts {
        indexes.jobs.counts[BytesKey([tenant.utf8, queue.utf8])] ?? QueueCounts()
    }

    /// The queues that have jobs or started steps, or that an agent names, sorted.
    public func workerQueues(tenant: String) -> [String] {
        let keys = indexes.jobs.counts.map(\.key) + indexes.bindings.openSteps.map(\.key.queue)
        let used = keys.compactMap(\.tenantAndName).filter { $0.tenant == tenant }.map(\.name)
        return Set(used + agents(tenant: tenant).map(\.record.spec.queue)).subtracting([""]).sorted()
    }

    public func checkpoint(_ name: String, of key: TaskKey, step: UInt32, isApproval: Bool = false) -> CheckpointRecord?
    {
        tables.checkpoints[CheckpointKey(key, step: step, isApproval: isApproval, name: name)]
    }

    /// Sorted by kind and name.
    public func checkpoints(of key: TaskKey, step: UInt32) -> [CheckpointView] {
        checkpointRows(of: key, step: step).map {
            CheckpointView(name: $0.key.name, isApproval: $0.key.isApproval, record: $0.value.record)
        }
    }

    /// The step's checkpoints without its approval requests and model responses, sorted by name, from the one after `name`.
    public func checkpoints(of key: TaskKey, step: UInt32, after name: String) -> some Sequence<CheckpointView> {
        let start = CheckpointKey(key, step: step, name: name)
        return tables.checkpoints.rows.from(start).lazy
            .prefix { $0.key.task == key && $0.key.step == step && !$0.key.isApproval }
            .filter { $0.key != start && !$0.value.record.isModelResponse }
            .map { CheckpointView(name: $0.key.name, isApproval: false, record: $0.value.record) }
    }

    /// The step's approval requests, sorted by name.
    public func approvalRequests(of key: TaskKey, step: UInt32) -> [CheckpointView] {
        tables.checkpoints.rows.from(CheckpointKey(key, step: step, isApproval: true))
            .prefix { $0.key.task == key && $0.key.step == step }
            .map { CheckpointView(name: $0.key.name, isApproval: true, record: $0.value.record) }
    }

    /// Whether the step has a checkpoint or an approval request.
    public func hasCheckpoints(_ key: TaskKey, step: UInt32) -> Bool {
        checkpointRows(of: key, step: step).contains { !$0.value.record.isModelResponse }
    }

    /// The task's history, oldest first.
    public func notes(of key: TaskKey) -> [CheckpointRecord] {
        checkpointRows(of: key, step: CheckpointKey.historyStep).map(\.value.record)
    }

    private func view(_ place: JobIndex.Place) -> JobView? {
        task(place.task).flatMap { task in task.record.job(ofStep: place.step).map { JobView(task: task, record: $0) } }
    }
}

import SwiftProtobuf

/// A step that workers run, with its task.
public struct JobView: Sendable {
    public let task: TaskView
    public let record: JobRecord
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

    /// The job that the next claim gets.
    public func firstJob(tenant: String, queue: String) -> JobView? {
        indexes.jobs.first(in: BytesKey([tenant.utf8, queue.utf8])).flatMap(view)
    }

    public func jobCounts(tenant: String, queue: String) -> QueueCounts {
        indexes.jobs.counts[BytesKey([tenant.utf8, queue.utf8])] ?? QueueCounts()
    }

    /// The queues that have jobs or that an agent names, sorted.
    public func workerQueues(tenant: String) -> [String] {
        let used = indexes.jobs.counts.compactMap { $0.key.tenantAndName }.filter { $0.tenant == tenant }.map(\.name)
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

    private func view(_ place: JobIndex.Place) -> JobView? {
        task(place.task).flatMap { task in task.record.job(ofStep: place.step).map { JobView(task: task, record: $0) } }
    }
}

import ClusterState
import Workers

/// A worker that is asking for jobs, or holds a lease.
struct LiveWorker {
    let name: String
    /// Empty for none.
    let version: String
    var queues: Set<String> = []
    var isPolling = false
    /// Without dry replays.
    var jobs: [JobView] = []

    /// Two versions can run under one name while a worker is replaced.
    var id: String { version.isEmpty ? name : "\(name) \(version)" }

    /// Sorted by `id`.
    static func all(of tenant: String, in state: ClusterState, _ presence: WorkerPresence) -> [LiveWorker] {
        var workers: [String: LiveWorker] = [:]
        for seen in presence.workers(tenant: tenant) {
            let worker = LiveWorker(name: seen.name, version: seen.version ?? "", isPolling: true)
            workers[worker.id, default: worker].queues.formUnion(seen.queues)
        }
        for job in Array(state.leasedJobs) + state.leasedReplays where job.task.key.tenant == tenant {
            let worker = LiveWorker(name: job.record.lease.worker, version: job.record.lease.version)
            workers[worker.id, default: worker].queues.insert(job.record.queue)
            if !job.isDryReplay { workers[worker.id]?.jobs.append(job) }
        }
        return workers.sorted { $0.key < $1.key }.map(\.value)
    }
}

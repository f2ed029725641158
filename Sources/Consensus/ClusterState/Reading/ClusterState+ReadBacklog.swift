extension ClusterState {
    /// The wall time since which the queue's oldest job has waited for a worker. Nil if none waits.
    public func oldestJobWall(tenant: String, queue: String) -> UInt64? {
        let start = JobIndex.Arrival(queue: BytesKey([tenant.utf8, queue.utf8]), clusterTime: 0, elapsed: 0)
        let first = indexes.jobs.arrivals.from(start).first { _ in true }
        guard let arrival = first?.key, arrival.queue == start.queue else { return nil }
        return offeredWall(clusterTime: arrival.clusterTime, elapsed: arrival.elapsed)
    }

    /// The number of waiting jobs that none of these workers can run, by agent. Reads no task.
    public func unclaimableJobs(tenant: String, queue: String, workers: [JobFilter]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for (jobClass, waiting) in indexes.jobs.classesWithFolded(in: BytesKey([tenant.utf8, queue.utf8]))
        where !workers.contains(where: { $0.accepts(jobClass, in: self) }) {
            counts[String(decoding: jobClass.agent, as: UTF8.self), default: 0] += waiting
        }
        return counts
    }
}

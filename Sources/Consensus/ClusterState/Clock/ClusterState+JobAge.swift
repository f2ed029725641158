import SwiftProtobuf

/// The time that a job has waited for a worker. It includes outages and ignores other jumps.
extension ClusterState {
    /// When the job started to wait, by the current wall clock.
    public func offeredWall(of job: JobRecord) -> UInt64 {
        offeredWall(clusterTime: job.offeredAt, elapsed: job.offeredElapsed)
    }

    /// - Parameter clusterTime: 0 for a job from before jumps were tracked.
    func offeredWall(clusterTime: UInt64, elapsed: UInt64) -> UInt64 {
        // Elapsed time goes back if an outage was only a wrong clock. Cluster time does not, but may run 1% fast.
        let leastAge = clusterTime == 0 ? 0 : position.now.microseconds.subtractingSaturated(clusterTime) / 101 * 100
        return position.wallTime.subtractingSaturated(max(leastAge, elapsedMicroseconds.subtractingSaturated(elapsed)))
    }

    func markOffered(_ job: inout JobRecord) {
        job.offeredWall = entry.wallTime
        guard tracksClock else { return }
        job.offeredAt = position.now.microseconds
        job.offeredElapsedOffset = clockRecord.elapsedOffset
    }
}

extension JobRecord {
    var offeredElapsed: UInt64 { offeredWall &+ offeredElapsedOffset }
}

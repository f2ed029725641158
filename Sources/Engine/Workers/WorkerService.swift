import ClusterState
package import Logging
package import Orchestration
package import Telemetry

/// What a node keeps in memory about workers. Jobs, leases and checkpoints are in the replicated state.
package struct WorkerService: Sendable {
    package let waiters: ClaimWaiters
    package let handOffs: HandOffs
    package let leases: LeaseWatch
    package let presence: WorkerPresence
    package let replays: DryReplays
    private let cluster: any ClusterService

    package init(cluster: any ClusterService, registry: MetricsRegistry, logger: Logger) {
        self.cluster = cluster
        waiters = ClaimWaiters(cluster: cluster)
        handOffs = HandOffs(cluster: cluster)
        leases = LeaseWatch(cluster: cluster, registry: registry, logger: logger)
        presence = WorkerPresence(cluster: cluster)
        replays = DryReplays(cluster: cluster)
    }

    package var duties: [LeaderDuty] { [leases.duty, BacktestScores(cluster: cluster).duty] }

    /// Wakes waiting claims, and receives heartbeats and presence reports, until it is cancelled.
    package func run() async {
        let token = cluster.observe { [waiters, handOffs] batch in
            for lease in batch.applied.flatMap(\.newLeases) {
                waiters.wake(holderOf: lease)
                handOffs.releaseIfWithdrawn(lease)
            }
            waiters.wake()
        }
        defer { cluster.remove(token) }
        leases.listen()
        await presence.run()
    }
}

import ClusterState
import Orchestration
import Raft
import RaftServer
import Telemetry

enum ClockMetrics {
    static func register(_ cluster: Cluster, in registry: MetricsRegistry) {
        registry.gauge(
            "amas_clock_skew_seconds",
            help: "How far this node's system clock is ahead of the members' agreed time; 0 while it agrees.",
            unit: .seconds,
            sampledBy: { Double(cluster.status?.clocks.skewMicroseconds[cluster.identity.node] ?? 0) / 1e6 })
        registry.gauges(
            "amas_clock_peer_skew_seconds",
            help: "How far a member's system clock is ahead of the time that this node uses.", unit: .seconds,
            labels: ["peer"],
            sampledBy: {
                let skews = cluster.status?.clocks.skewMicroseconds ?? [:]
                return skews.filter { $0.key != cluster.identity.node }
                    .map { MetricSample([cluster.name(of: $0.key)], Double($0.value) / 1e6) }
            })
        registry.gauge(
            "amas_clock_unsettled_jump_seconds",
            help: "Sum of the jumps of the cluster's wall time that have not settled, without outages.", unit: .seconds,
            sampledBy: { Double(cluster.state.clock.unsettledJump) / 1e6 })
        registry.gauge(
            "amas_clock_deletion_lag_seconds",
            help: "How far deletion by age stays behind wall time until jumps and outages have settled.",
            unit: .seconds,
            sampledBy: {
                let clock = cluster.state.clock
                return Double(clock.wall - clock.settled) / 1e6
            })
    }
}

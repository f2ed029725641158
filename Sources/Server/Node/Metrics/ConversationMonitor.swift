import ClusterState
import Orchestration
import Synchronization
import Telemetry

/// Reads the faults of conversations for the health report and the metrics.
final class ConversationMonitor: Sendable {
    /// A reading visits every conversation in the state, and anyone may request the health report.
    private static let readingLifetime = Duration.seconds(1)

    private let cluster: Cluster
    private let loader: ConversationLoader
    private let lastReading = Mutex<(faults: ConversationFaults, time: ContinuousClock.Instant)?>(nil)

    init(cluster: Cluster, loader: ConversationLoader) {
        self.cluster = cluster
        self.loader = loader
    }

    var health: ConversationHealth {
        ConversationHealth(faults: faults, unreadable: loader.unreadableCount, now: WallTime.system())
    }

    private var faults: ConversationFaults {
        let now = ContinuousClock.now
        if let last = lastReading.withLock({ $0 }), now - last.time < Self.readingLifetime { return last.faults }
        let faults = cluster.state.conversationFaults()
        lastReading.withLock { $0 = (faults, now) }
        return faults
    }

    func register(in registry: MetricsRegistry) {
        registry.gauge(
            "amas_conversations_lost",
            help: "Conversations that are known to fail with state_lost until the loss is accepted.",
            sampledBy: { Double(self.faults.lost) })
        registry.gauges(
            "amas_conversation_uncounted_loss",
            help: "1 while conversations that only PostgreSQL has are lost too: all after a restore, some after a gap.",
            labels: [.known("cause", ["restore", "gap"])],
            sampledBy: {
                let faults = self.faults
                return [
                    MetricSample(["restore"], faults.isRestoreUnaccepted ? 1 : 0),
                    MetricSample(["gap"], faults.hasUncountedLosses ? 1 : 0),
                ]
            })
        registry.gauge(
            "amas_conversations_unreadable",
            help: "Loading conversations that cannot be decrypted or are damaged; 0 except on the leader.",
            sampledBy: { Double(self.loader.unreadableCount) })
        let resources = ConversationFaults.Resource.allCases
        registry.gauges(
            "amas_conversation_turn_wait_seconds",
            help: "Longest time that a turn has waited for the database or for a worker; 0 if none waits.",
            unit: .seconds, labels: [.known("resource", resources.map(\.rawValue))],
            sampledBy: {
                let health = self.health
                return resources.map { MetricSample([$0.rawValue], health.waitSeconds(for: $0)) }
            })
    }
}

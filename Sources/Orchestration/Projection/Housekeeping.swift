import ClusterState
public import Logging
import RaftServer
public import Storage
import SwiftProtobuf
public import Telemetry

/// On the leader, keeps the rollups in PostgreSQL current and deletes what is older than the retention periods.
public struct Housekeeping: Sendable {
    private static let foldInterval = Duration.seconds(2)
    private static let retentionInterval = Duration.seconds(60)
    /// Longer than the state keeps a delivery, which would otherwise be written again.
    private static let deletionFeedDays: UInt32 = 8

    private let cluster: Cluster
    private let maintenance: Maintenance
    private let expired: CounterFamily
    private let logger: Logger

    public init(cluster: Cluster, maintenance: Maintenance, registry: MetricsRegistry, logger: Logger) {
        (self.cluster, self.maintenance, self.logger) = (cluster, maintenance, logger)
        expired = registry.counters(
            "amas_retention_deleted_total", help: "Tasks that retention has deleted, or whose events it has deleted.",
            labels: [.known("kind", ["tasks", "events"])])
    }

    /// Until it is cancelled.
    public func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await fold() }
            group.addTask { await retain() }
        }
    }

    /// Nil unless this node leads a cluster that has these features.
    private var identity: ClusterIdentity? {
        let state = cluster.state
        guard cluster.status?.isLeader == true, cluster.hasRecovered, state.machineVersion >= ClusterState.deletionSince
        else { return nil }
        return ClusterIdentity(state)
    }

    private func fold() async {
        while (try? await Task.sleep(for: Self.foldInterval)) != nil {
            await attempt("cannot update the rollups in PostgreSQL") { () async throws(StorageError) in
                while let identity, !Task.isCancelled, try await maintenance.fold(of: identity) == Maintenance.foldBatch
                {}
            }
        }
    }

    private func retain() async {
        var (due, periods) = (ContinuousClock.now, [UInt32]())
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let settings = cluster.state.settings
            let current = [settings.taskRetentionDays, settings.eventRetentionDays]
            guard identity != nil, due <= .now || current != periods else { continue }
            (due, periods) = (.now + Self.retentionInterval, current)
            // The log announces the cutoff first, so that no node serves a deleted task from its cache.
            if settings.taskRetentionDays > 0 {
                _ = try? await cluster.propose(.retentionAdvanced(RetentionAdvanced()))
            }
            await attempt("cannot apply the retention periods in PostgreSQL") { () async throws(StorageError) in
                for expiry in Maintenance.Expiry.allCases { try await expire(expiry) }
            }
        }
    }

    /// Reads the settings before each batch, so that a longer period takes effect at once.
    private func expire(_ expiry: Maintenance.Expiry) async throws(StorageError) {
        while let identity, !Task.isCancelled, let cutoff = cutoff(of: expiry, in: cluster.state) {
            let start = ContinuousClock.now
            let count = try await maintenance.expire(
                expiry, before: WallTime(microsecondsSince1970: Int64(clamping: cutoff)), of: identity)
            switch expiry {
            case .tasks: expired.with("tasks").increment(by: count)
            case .events: expired.with("events").increment(by: count)
            case .deletions: break
            }
            guard count >= Maintenance.expiryBatch else { return }
            // Leaves the task projection at least half of the time.
            try? await Task.sleep(for: start.duration(to: .now))
        }
    }

    private func cutoff(of expiry: Maintenance.Expiry, in state: ClusterState) -> UInt64? {
        let now = UInt64(clamping: WallTime.system().microsecondsSince1970)
        switch expiry {
        case .tasks:
            return Settings.cutoff(days: state.settings.taskRetentionDays, at: now).map {
                min($0, state.tasksExpiredWall)
            }
        case .events: return Settings.cutoff(days: state.settings.eventRetentionDays, at: now)
        case .deletions: return Settings.cutoff(days: Self.deletionFeedDays, at: now)
        }
    }

    private func attempt(_ failure: Logger.Message, _ work: () async throws(StorageError) -> Void) async {
        do throws(StorageError) {
            try await work()
        } catch {
            // The task projection reports an outage, and migrates the schema.
            let level: Logger.Level = if case .failed = error { .warning } else { .debug }
            logger.log(level: level, failure, metadata: ["error": "\(error)"])
        }
    }
}

import ClusterState
public import Logging
import RaftServer
public import Storage
import SwiftProtobuf
public import Telemetry

/// On the leader, keeps the rollups in PostgreSQL current and deletes what is older than the retention periods.
public struct Housekeeping: Sendable {
    private static let interval = Duration.seconds(2)
    private static let cutoffInterval = Duration.seconds(60)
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
        while (try? await Task.sleep(for: Self.interval)) != nil {
            await attempt("cannot update the rollups in PostgreSQL") { () async throws(StorageError) in
                while let identity, !Task.isCancelled, try await maintenance.fold(of: identity) == Maintenance.foldBatch
                {}
            }
        }
    }

    private func retain() async {
        var (due, periods) = (ContinuousClock.now, [UInt32]())
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard let identity else { continue }
            let state = cluster.state
            let current = [state.settings.taskRetentionDays, state.settings.eventRetentionDays]
            let isDue = due <= .now || current != periods
            if isDue, state.settings.hasRetention || state.tasksExpiredWall + state.eventsExpiredWall > 0 {
                guard case .done? = try? await cluster.propose(.retentionAdvanced(RetentionAdvanced())) else {
                    continue
                }
            }
            if isDue { (due, periods) = (.now + Self.cutoffInterval, current) }
            await attempt("cannot apply the retention periods in PostgreSQL") { () async throws(StorageError) in
                // Also while the cutoff stands, because PostgreSQL may have gone back in time.
                try await inBatches { cluster async throws(StorageError) in try await expireTasks(of: cluster) }
                guard isDue else { return }
                try await inBatches { cluster async throws(StorageError) in try await expireEvents(of: cluster) }
                let oldest = Self.time(Settings.cutoff(days: Self.deletionFeedDays, at: Self.now) ?? 0)
                while try await maintenance.pruneDeletions(before: oldest, of: identity) > 0, !Task.isCancelled {}
            }
        }
    }

    private func inBatches(_ batch: (ClusterIdentity) async throws(StorageError) -> Int) async throws(StorageError) {
        while let identity, !Task.isCancelled {
            let start = ContinuousClock.now
            guard try await batch(identity) > 0 else { return }
            // Leaves the task projection at least half of the time.
            try? await Task.sleep(for: start.duration(to: .now))
        }
    }

    /// The state first: after the rows are gone, nothing would name the tasks again.
    private func expireTasks(of identity: ClusterIdentity) async throws(StorageError) -> Int {
        guard let cutoff = Self.cutoff(cluster.state.tasksExpiredWall, days: cluster.state.settings.taskRetentionDays)
        else { return 0 }
        let tasks = try await maintenance.expiredTasks(before: cutoff, of: identity)
        let traced = tasks.filter(cluster.state.hasTraces)
        if let tenant = traced.first?.tenant {
            let command = TasksExpired.with { $0.taskIds = traced.map(\.id) }
            guard case .done? = try? await cluster.propose(.tasksExpired(command), tenant: tenant) else { return 0 }
        }
        let count = try await maintenance.expire(tasks, before: cutoff, of: identity)
        expired.with("tasks").increment(by: count)
        return count
    }

    private func expireEvents(of identity: ClusterIdentity) async throws(StorageError) -> Int {
        guard let cutoff = Self.cutoff(cluster.state.eventsExpiredWall, days: cluster.state.settings.eventRetentionDays)
        else { return 0 }
        let count = try await maintenance.expireEvents(before: cutoff, of: identity)
        expired.with("events").increment(by: count)
        return count
    }

    /// Never past the logged cutoff, so that no node serves a deleted task from its cache, nor past the current period, so that
    /// a longer one takes effect at once.
    private static func cutoff(_ logged: UInt64, days: UInt32) -> WallTime? {
        Settings.cutoff(days: days, at: now).map { time(min($0, logged)) }
    }

    private static var now: UInt64 { UInt64(clamping: WallTime.system().microsecondsSince1970) }

    private static func time(_ wall: UInt64) -> WallTime { WallTime(microsecondsSince1970: Int64(clamping: wall)) }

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

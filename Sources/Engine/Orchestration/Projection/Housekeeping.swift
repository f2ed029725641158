import ClusterState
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

    private struct Periods: Equatable {
        let taskDays: UInt32
        let eventDays: UInt32

        init(of state: ClusterState) {
            taskDays = state.settings.taskRetentionDays
            eventDays = state.settings.eventRetentionDays
        }
    }

    /// When the cutoffs are advanced next, unless the periods change before.
    private struct NextCutoff {
        var due = ContinuousClock.now
        var periods: Periods?
        /// The end of the last full batch. The search starts after it until the next cutoff, so that tasks which must
        /// stay are not read in every pass.
        var searchedThrough: Maintenance.ExpiredTask?
    }

    private let cluster: Cluster
    private let maintenance: Maintenance
    private let expired: CounterFamily

    public init(cluster: Cluster, maintenance: Maintenance, registry: MetricsRegistry) {
        self.cluster = cluster
        self.maintenance = maintenance
        expired = registry.counters(
            "amas_retention_deleted_total", help: "Tasks that retention has deleted, or whose events it has deleted.",
            labels: [.known("kind", ["tasks", "events"])])
    }

    public var duties: [LeaderDuty] {
        let timing = LeaderDuty.Timing.paced(by: Self.interval)
        let rollups = LeaderDuty(name: "update the rollups in PostgreSQL", wakesOn: LeaderDuty.timeOnly, timing: timing)
        {
            _ in try await fold()
        }
        let retention = LeaderDuty(
            name: "apply the retention periods in PostgreSQL", wakesOn: { Periods(of: $0) }, timing: timing,
            progress: NextCutoff()
        ) { _, next in
            try await retain(&next)
        }
        return [rollups, retention]
    }

    /// Nil unless this node leads a cluster that has these features.
    private var identity: ClusterIdentity? {
        let state = cluster.state
        return cluster.leads && state.machineVersion >= ClusterState.deletionSince ? ClusterIdentity(state) : nil
    }

    /// Runs on a timer, because the changes to fold are in PostgreSQL and not in the state.
    private func fold() async throws(StorageError) -> LeaderDuty.Next {
        while let identity, !Task.isCancelled, try await maintenance.fold(of: identity) == Maintenance.foldBatch {}
        return .sleep(Self.interval)
    }

    private func retain(_ next: inout NextCutoff) async throws(StorageError) -> LeaderDuty.Next {
        guard let identity else { return .sleep(Self.interval) }
        let state = cluster.state
        let periods = Periods(of: state)
        let isDue = next.due <= .now || periods != next.periods
        if isDue, state.settings.hasRetention || state.tasksExpiredWall + state.eventsExpiredWall > 0 {
            guard case .done? = try? await cluster.propose(.retentionAdvanced(RetentionAdvanced())) else {
                return .sleep(Self.interval)
            }
        }
        if isDue { next = NextCutoff(due: .now + Self.cutoffInterval, periods: periods) }
        // Also while the cutoff stands, because PostgreSQL may have gone back in time.
        var last = next.searchedThrough
        try await inBatches { cluster async throws(StorageError) in
            let count = try await expireTasks(after: &last, of: cluster)
            if count == Maintenance.expiryBatch { next.searchedThrough = last }
            return count
        }
        if isDue {
            try await inBatches { cluster async throws(StorageError) in try await expireEvents(of: cluster) }
            let oldest = Self.time(cluster.clockReading.cutoff(days: Self.deletionFeedDays) ?? 0)
            while try await maintenance.pruneDeletions(before: oldest, of: identity) > 0, !Task.isCancelled {}
        }
        return .after(state.settings.hasRetention ? Self.interval : ContinuousClock.now.duration(to: next.due))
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
    /// - Returns: the number of examined tasks, including those that an unfinished task needs.
    private func expireTasks(
        after last: inout Maintenance.ExpiredTask?, of identity: ClusterIdentity
    ) async throws(StorageError) -> Int {
        guard let cutoff = self.cutoff(cluster.state.tasksExpiredWall, days: cluster.state.settings.taskRetentionDays)
        else { return 0 }
        let found = try await maintenance.expiredTasks(before: cutoff, after: last, of: identity)
        // A strong read, so that a deposed leader does not overlook a task that needs one of these.
        guard !found.isEmpty, let state = try? await cluster.read(.strong) else { return 0 }
        // The clock may have been set back during the query.
        guard UInt64(clamping: cutoff.microsecondsSince1970) <= state.tasksExpiredWall else { return 0 }
        var tasks = found.filter { !state.isNeeded($0.key, parentID: $0.parentID) }.map(\.key)
        if state.keepsJournal { tasks = try await maintenance.withoutResumeInputs(tasks, of: identity) }
        let traced = tasks.filter(cluster.state.hasTraces)
        if let tenant = traced.first?.tenant {
            let command = TasksExpired.with { $0.taskIds = traced.map(\.id) }
            guard case .done? = try? await cluster.propose(.tasksExpired(command), tenant: tenant) else { return 0 }
        }
        let count = try await maintenance.expire(tasks, before: cutoff, of: identity)
        expired.with("tasks").increment(by: count)
        last = found.last
        return found.count
    }

    private func expireEvents(of identity: ClusterIdentity) async throws(StorageError) -> Int {
        guard let cutoff = self.cutoff(cluster.state.eventsExpiredWall, days: cluster.state.settings.eventRetentionDays)
        else { return 0 }
        let count = try await maintenance.expireEvents(before: cutoff, of: identity)
        expired.with("events").increment(by: count)
        return count
    }

    /// Never past the logged cutoff, so that no node serves a deleted task from its cache, nor past the current period, so that
    /// a longer one takes effect at once.
    private func cutoff(_ logged: UInt64, days: UInt32) -> WallTime? {
        cluster.clockReading.cutoff(days: days).map { Self.time(min($0, logged)) }
    }

    private static func time(_ wall: UInt64) -> WallTime { WallTime(microsecondsSince1970: Int64(clamping: wall)) }
}

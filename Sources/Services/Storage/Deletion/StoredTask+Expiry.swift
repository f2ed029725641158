public import ClusterState
import Telemetry

extension StoredTask {
    /// Whether retention has deleted the task, although PostgreSQL still has its row.
    public func isExpired(in state: ClusterState) -> Bool {
        completedAt.map { UInt64(clamping: $0.microsecondsSince1970) < state.tasksExpiredWall } ?? false
    }
}

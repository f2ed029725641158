public import ClusterState
import Telemetry

extension StoredTask {
    /// Whether retention has deleted the task, although PostgreSQL still has its row.
    public func isExpired(in state: ClusterState) -> Bool {
        guard let completedAt, UInt64(clamping: completedAt.microsecondsSince1970) < state.tasksExpiredWall else {
            return false
        }
        return !state.isNeeded(key, parentID: execution.parentID)
    }
}

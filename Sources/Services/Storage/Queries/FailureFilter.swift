import ClusterState
import Postgres
public import Telemetry

/// The part of a `TaskFilter` that is about failures. If any property is set, only failed tasks match.
public struct FailureFilter: Sendable, Equatable {
    public var text: ErrorSearch?
    /// An `ErrorGroupKey.id`.
    public var groupID: String?
    /// The task failed at this time or later.
    public var after: WallTime?
    /// The task failed before this time.
    public var before: WallTime?

    public init() {}

    var isEmpty: Bool { self == FailureFilter() }

    func matches(_ task: TaskView) -> Bool {
        if isEmpty { return true }
        guard task.status == .failed else { return false }
        let failedAt = WallTime(stored: task.record.completedWall)
        if let after, failedAt < after { return false }
        if let before, failedAt >= before { return false }
        if let text, !text.matches(task.record.failure.message) { return false }
        if let groupID, ErrorGroupKey(task).id != groupID { return false }
        return true
    }

    /// The same as `matches`, for a row of `tasks` that is called `t`.
    func conditions(_ sql: inout BoundSQL) -> [String] {
        if isEmpty { return [] }
        var conditions = ["t.status = 'failed'"]
        if let after { conditions.append("t.completed_at >= \(sql.bind(.timestamptz(after.clamped)))") }
        if let before { conditions.append("t.completed_at < \(sql.bind(.timestamptz(before.clamped)))") }
        if let text { conditions.append("\(FailureSQL.message) ~ \(sql.bind(.text(text.regularExpression)))") }
        if let groupID { conditions.append("\(FailureSQL.groupID) = \(sql.bind(.text(groupID.storable)))") }
        return conditions
    }
}

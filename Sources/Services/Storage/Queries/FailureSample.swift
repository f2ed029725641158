public import ClusterState
import Telemetry

/// The bounds of one request for error groups. Beyond them, the result is marked as truncated.
public struct ErrorGroupLimits: Sendable {
    /// The most recently created failed tasks that are counted.
    public var tasks = 20_000
    /// The rows that PostgreSQL returns, largest group first. Each has a message of up to 4 KiB.
    public var rows = 3_000

    public init() {}
}

/// A failed task that stands for itself and for older tasks with the same error group and creator.
public struct FailureSample: Sendable {
    let taskID: String
    let key: ErrorGroupKey
    let message: String
    let failedAt: WallTime
    /// The tasks that it stands for, including itself.
    let count: UInt64
    public let createdBy: String
}

extension FailureSample {
    init(_ task: TaskView) {
        self.init(
            taskID: task.key.id, key: ErrorGroupKey(task), message: task.record.failure.message.storable,
            failedAt: WallTime(stored: task.record.completedWall), count: 1, createdBy: task.spec.createdBy.storable)
    }
}

/// The failed tasks that match a filter. Creators stay apart, so that a policy can hide some before they are grouped.
public struct FailureSamples: Sendable {
    public var samples: [FailureSample]
    /// Whether a limit was reached, so that some failed tasks may not be counted.
    public var isTruncated: Bool
}

extension FailureSamples {
    /// The failed tasks of the live state alone.
    public init(_ filter: TaskFilter, of state: ClusterState, limits: ErrorGroupLimits = ErrorGroupLimits()) {
        let page = state.tasks(tenant: filter.tenant, limit: limits.tasks) { task in
            task.status == .failed && filter.matches(task)
        }
        self.init(samples: page.tasks.map { FailureSample($0) }, isTruncated: page.hasMore)
    }
}

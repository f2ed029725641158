public import ClusterState
public import Telemetry

/// One page of the tasks that match, newest first: by the time of `order` descending, then by id ascending as bytes.
public struct TaskListQuery: Sendable, Equatable {
    public enum Start: Sendable, Equatable {
        case offset(Int)
        /// Behind this place in the order.
        case after(TaskListCursor)
    }

    public enum Detail: Sendable, Equatable {
        /// Without parameters, result and the results of executions: what a table shows.
        case summary
        case full
    }

    public enum Order: Sendable, Equatable, CaseIterable {
        case created
        /// Only for a filter that matches nothing but failed tasks.
        case failed

        public func place(of task: TaskView) -> TaskListCursor {
            let wall =
                switch self {
                case .created: task.record.createdWall
                case .failed: task.record.completedWall
                }
            return TaskListCursor(time: WallTime(stored: wall), taskID: task.key.id)
        }

        var column: String {
            switch self {
            case .created: "t.created_at"
            case .failed: "t.completed_at"
            }
        }
    }

    public var filter: TaskFilter
    public var order: Order = .created
    /// 1 to 1,000.
    public var limit: Int
    public var start: Start
    public var detail: Detail
    /// Also count the matching tasks by status, ignoring the filter's status.
    public var countsStatuses: Bool = false

    public init(_ filter: TaskFilter, limit: Int = 100, start: Start = .offset(0), detail: Detail = .full) {
        self.filter = filter
        self.limit = limit
        self.start = start
        self.detail = detail
    }

    func check(_ limits: StorageLimits) throws(StorageError) {
        guard (1...limits.pageTasks).contains(limit) else { throw .invalidQuery(field: "limit") }
        guard order == .created || filter.matchesOnlyFailures else { throw .invalidQuery(field: "sort") }
        if case .offset(let offset) = start, !(0...limits.offset).contains(offset) {
            throw .invalidQuery(field: "offset")
        }
    }
}

/// A place in a list: the time and id of the last task before it.
public struct TaskListCursor: Hashable, Sendable {
    public var time: WallTime
    public var taskID: String

    public init(time: WallTime, taskID: String) {
        self.time = time
        self.taskID = taskID
    }

    /// The order of lists.
    public func precedes(_ other: TaskListCursor) -> Bool {
        time != other.time ? time > other.time : taskID.utf8.lexicographicallyPrecedes(other.taskID.utf8)
    }
}

/// One page.
public struct TaskList: Sendable {
    /// At most as many as were asked for; fewer before the end only where their JSON would be too much at once.
    public var tasks: [StoredTask]
    /// All that match, on every page; a task that is both in PostgreSQL and in the live state counts once.
    public var total: UInt64
    /// Where the next page begins; nil at the end.
    public var next: TaskListCursor?
    /// By status name, if the query asked for them. Statuses without a task are absent.
    public var statusCounts: [String: UInt64] = [:]
}

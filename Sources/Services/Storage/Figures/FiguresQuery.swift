public import ClusterState
public import Telemetry

/// Which tasks or executions are added up, and over what stretches of time.
public struct FiguresQuery: Sendable, Equatable {
    /// A stretch of UTC; a week begins on Monday.
    public enum Bucket: String, CaseIterable, Sendable {
        case minute, hour, day, week

        public var seconds: Int64 {
            switch self {
            case .minute: 60
            case .hour: 3_600
            case .day: 86_400
            case .week: 604_800
            }
        }
    }

    public var tenant: String
    /// Inclusive.
    public var from: WallTime
    /// Exclusive.
    public var to: WallTime
    public var taskType: String?
    public var agent: String?
    public var bucket: Bucket
    /// Their tasks are not counted.
    public var hiddenCreators: [String] = []
    /// Nil for the tasks of all teams.
    public var scope: TeamScope?

    var isRestricted: Bool { scope != nil || !hiddenCreators.isEmpty }

    /// The tasks that count, apart from the time range and the agent.
    var tasks: TaskFilter {
        var filter = TaskFilter(tenant: tenant)
        filter.taskType = taskType
        filter.hiddenCreators = hiddenCreators
        filter.scope = scope
        return filter
    }

    public init(tenant: String, from: WallTime, to: WallTime, bucket: Bucket = .day) {
        self.tenant = tenant
        self.from = from
        self.to = to
        self.bucket = bucket
    }
}

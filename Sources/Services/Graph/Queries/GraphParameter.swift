public enum GraphParameter: String, CaseIterable, Sendable {
    case taskID = "task_id"
    case otherTaskID = "other_task_id"
    case taskType = "task_type"
    case provider, direction, via, depth, limit, from, to
    case maxTasks = "max_tasks"

    public enum Kind: Sendable {
        case text, time
        case integer(ClosedRange<Int>, default: Int)
        /// The first is the default.
        case word([String])
    }

    public var kind: Kind {
        switch self {
        case .taskID, .otherTaskID, .taskType, .provider: .text
        case .from, .to: .time
        case .direction: .word(["both", "upstream", "downstream"])
        case .via: .word(["dependencies", "all"])
        case .depth: .integer(1...100, default: 20)
        case .limit: .integer(1...1_000, default: 100)
        case .maxTasks: .integer(1...20_000, default: 5_000)
        }
    }

    public var description: String {
        switch self {
        case .taskID: "The task to start from."
        case .otherTaskID: "The task to reach."
        case .taskType: "Only tasks of this type."
        case .provider: "The provider's ID."
        case .direction: "Follow dependencies (upstream), dependents (downstream) or both."
        case .via: "Connect by dependencies only, or also by the agents, targets and users of tasks in the time range."
        case .depth: "Maximum number of edges to follow."
        case .limit: "Maximum number of rows."
        case .from:
            "Only tasks created at or after this time. Default: \(GraphRequest.defaultDays) days before the end."
        case .to: "Only tasks created before this time. Default: the next whole minute."
        case .maxTasks: "Maximum number of tasks to examine. In a time range, the newest are examined."
        }
    }
}

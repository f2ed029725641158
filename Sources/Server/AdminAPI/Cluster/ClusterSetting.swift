import APICore
public import ClusterState
public import JSON

/// A number that operators choose for the whole cluster. The log carries it, so every node goes by the same.
struct ClusterSetting: Sendable {
    /// As in `ClusterState`'s schema and in refusals.
    let name: String
    let meaning: String
    private let place: Place

    private enum Place: Sendable {
        case long(any WritableKeyPath<Settings, UInt64> & Sendable)
        case short(any WritableKeyPath<Settings, UInt32> & Sendable)
    }

    private init(_ name: String, _ place: Place, _ meaning: String) {
        (self.name, self.place, self.meaning) = (name, place, meaning)
    }

    func value(in settings: Settings) -> UInt64 {
        switch place {
        case .long(let path): settings[keyPath: path]
        case .short(let path): UInt64(settings[keyPath: path])
        }
    }

    /// False if the number is larger than any that the setting can have.
    func set(_ value: UInt64, in settings: inout Settings) -> Bool {
        switch place {
        case .long(let path): settings[keyPath: path] = value
        case .short(let path):
            guard let value = UInt32(exactly: value) else { return false }
            settings[keyPath: path] = value
        }
        return true
    }

    static let typeLimits = "type_limits"
    static let taskVisibility = "task_visibility"
    static let taskVisibilityMeaning = "all, or team: users see and control only what belongs to their teams."

    static let all: [ClusterSetting] = [
        .init("tasks_per_user", .short(\.tasksPerUser), "Maximum concurrent tasks per user; 0 means unlimited."),
        .init(
            "learned_selection", .short(\.learnedSelection),
            "1: built-in task types also use learned selection by default."),
        .init("default_max_attempts", .short(\.defaultMaxAttempts), "Default max_attempts of a task."),
        .init(
            "poison_node_deaths", .short(\.poisonNodeDeaths),
            "Node deaths while running a task before it fails as poison."),
        .init("result_limit_bytes", .long(\.resultLimitBytes), "Maximum size of a step or task result."),
        .init(
            "admission_limit_bytes", .long(\.admissionLimitBytes),
            """
            Admission limit in bytes: tasks that are live or not yet in PostgreSQL, plus space reserved for their \
            results.
            """
        ),
        .init(
            "admission_limit_tasks", .long(\.admissionLimitTasks),
            "Admission limit: tasks not yet written to PostgreSQL."),
        .init(
            "history_limit_bytes", .long(\.resolvedHistoryLimitBytes),
            "Disk budget of each node for the checkpoints and streams of unfinished tasks."),
        .init("retained_limit_bytes", .long(\.retainedLimitBytes), "Maximum bytes of finished tasks kept in memory."),
        .init(
            "eviction_grace_milliseconds", .long(\.evictionGraceMilliseconds),
            "How long a finished task stays in memory, within the size limit."),
        .init(
            "tombstone_milliseconds", .long(\.tombstoneMilliseconds),
            "How long the tombstone (final status) of an evicted task is kept, and at most the events of a deleted one."),
        .init("tombstone_limit", .long(\.tombstoneLimit), "Maximum number of tombstones."),
        .init("idempotency_milliseconds", .long(\.idempotencyMilliseconds), "How long an Idempotency-Key is retained."),
        .init("idempotency_limit", .long(\.idempotencyLimit), "Maximum number of retained idempotency keys."),
        .init(
            "cancel_timeout_milliseconds", .long(\.cancelTimeoutMilliseconds),
            "Timeout for a node to stop a cancelled task."),
        .init("event_window_count", .long(\.eventWindowCount), "Number of events retained for clients to resume from."),
        .init("event_window_bytes", .long(\.eventWindowBytes), "Maximum bytes of retained events."),
        .init(
            "task_retention_days", .short(\.taskRetentionDays),
            "Days after a task has finished until it is deleted; 0 keeps it forever."),
        .init(
            "event_retention_days", .short(\.eventRetentionDays),
            "Days after a task has finished until its events and notifications are deleted; 0 keeps them with the task."
        ),
    ]
}

extension Schemas {
    /// - Parameter types: those of a number.
    static func clusterSettings(of types: JSONValue) -> JSONValue {
        var properties = [
            ClusterSetting.typeLimits: JSONValue.object([
                "type": "object", "description": "Maximum concurrent tasks, by task type.",
                "additionalProperties": ["type": types, "minimum": 0],
            ])
        ]
        properties[ClusterSetting.taskVisibility] = [
            "enum": ["all", "team", .null], "description": .string(ClusterSetting.taskVisibilityMeaning),
        ]
        for setting in ClusterSetting.all {
            properties[setting.name] = ["type": types, "minimum": 0, "description": .string(setting.meaning)]
        }
        return object(properties, isClosed: true)
    }
}

extension Settings {
    var taskVisibility: String { separatesTeams ? "team" : "all" }

    /// Every cluster setting as the API names it.
    public var described: [(name: String, value: JSONValue, meaning: String)] {
        let limits = JSONValue(pairs: typeLimits.map { ($0.taskType, .integer(Int64($0.tasks))) })
        return ClusterSetting.all.map { ($0.name, .integer(Int64(clamping: $0.value(in: self))), $0.meaning) }
            + [
                (ClusterSetting.typeLimits, limits, "Maximum concurrent tasks, by task type."),
                (ClusterSetting.taskVisibility, JSONValue.string(taskVisibility), ClusterSetting.taskVisibilityMeaning),
            ]
    }
}

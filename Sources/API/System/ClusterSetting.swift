import ClusterState
import JSON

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

    static let all: [ClusterSetting] = [
        .init("tasks_per_user", .short(\.tasksPerUser), "Tasks of one user that run at once; 0: any number."),
        .init("default_max_attempts", .short(\.defaultMaxAttempts), "Attempts of tasks that name no max_attempts."),
        .init("poison_node_deaths", .short(\.poisonNodeDeaths), "Nodes that may die while they run a task."),
        .init("result_limit_bytes", .long(\.resultLimitBytes), "Largest result of a step or a task."),
        .init(
            "admission_limit_bytes", .long(\.admissionLimitBytes),
            "Bytes of tasks that live or are not in PostgreSQL, and of the results that they may bring."),
        .init("admission_limit_tasks", .long(\.admissionLimitTasks), "Tasks that are not in PostgreSQL."),
        .init("retained_limit_bytes", .long(\.retainedLimitBytes), "Bytes of ended tasks that are kept in memory."),
        .init(
            "eviction_grace_milliseconds", .long(\.evictionGraceMilliseconds),
            "How long an ended task stays in memory, if there is room."),
        .init(
            "tombstone_milliseconds", .long(\.tombstoneMilliseconds),
            "How long it is known of a task that has left memory how it ended."),
        .init("tombstone_limit", .long(\.tombstoneLimit), "Tasks of which that is known at most."),
        .init("idempotency_milliseconds", .long(\.idempotencyMilliseconds), "How long an Idempotency-Key is known."),
        .init("idempotency_limit", .long(\.idempotencyLimit), "Idempotency keys that are known at most."),
        .init(
            "cancel_timeout_milliseconds", .long(\.cancelTimeoutMilliseconds),
            "How long a node may take to stop a cancelled task."),
        .init("event_window_count", .long(\.eventWindowCount), "Events from which a client can resume."),
        .init("event_window_bytes", .long(\.eventWindowBytes), "Bytes of these events."),
    ]
}

extension Schemas {
    /// - Parameter types: those of a number.
    static func clusterSettings(of types: JSONValue) -> JSONValue {
        var properties = [
            ClusterSetting.typeLimits: JSONValue.object([
                "type": "object", "description": "Tasks of a type that run at once, by task type.",
                "additionalProperties": ["type": types, "minimum": 0],
            ])
        ]
        for setting in ClusterSetting.all {
            properties[setting.name] = ["type": types, "minimum": 0, "description": .string(setting.meaning)]
        }
        return object(properties, isClosed: true)
    }
}

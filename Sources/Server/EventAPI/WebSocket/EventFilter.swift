import APICore
import APISupport
import ClusterState
import JSON

/// What a subscriber wants to see of a channel about tasks.
struct EventFilter: Equatable, Sendable {
    /// By name; empty: all.
    private var events: Set<String> = []
    /// Empty: all.
    private var taskTypes: Set<String> = []
    private var createdBy: String?

    private static let eventNames = Set(EventKind.allCases.map(\.name)).union(["task_progress"])

    /// - Throws: a problem that names the field. A misspelled name would silently lose what it was meant for.
    init(_ node: JSONNode, limits: APILimits) throws(Problem) {
        guard case .object(let members) = node.value else {
            throw .badRequest("filter", "must be an object, not \(node.typeName)")
        }
        for member in members {
            let field = "filter.\(member.name)"
            switch member.name {
            case "events": events = Set(try member.value.texts(field))
            case "task_types": taskTypes = Set(try member.value.texts(field))
            case "created_by": createdBy = try member.value.text(field)
            default: throw .badRequest(field, "is unknown; valid fields: events, task_types and created_by")
            }
        }
        if let unknown = events.first(where: { !Self.eventNames.contains($0) }) {
            throw .badRequest("filter.events", "contains unknown event \(unknown)")
        }
        guard taskTypes.count <= limits.filterTaskTypes,
            taskTypes.allSatisfy({ $0.utf8.count <= limits.taskTypeBytes })
        else {
            throw .badRequest(
                "filter.task_types",
                "must have at most \(limits.filterTaskTypes) entries of at most \(limits.taskTypeBytes) bytes each")
        }
        guard createdBy?.utf8.count ?? 0 <= limits.userNameBytes else {
            throw .badRequest("filter.created_by", "must be at most \(limits.userNameBytes) bytes long")
        }
    }

    /// - Parameter task: that the event is about; nil if it is about none.
    func admits(_ event: String, about task: Subject?) -> Bool {
        (events.isEmpty || events.contains(event)) && (task.map(admits) ?? true)
    }

    func admits(_ task: Subject) -> Bool {
        if let createdBy, task.ownership.owner != createdBy { return false }
        // Better one too many than one too few.
        guard let type = task.type, !taskTypes.isEmpty else { return true }
        return taskTypes.contains(type)
    }

    /// The task that an event is about.
    struct Subject: Sendable {
        /// Nil: the task has left the live state, and nobody here knows it.
        var type: String?
        var ownership: Ownership

        init(_ spec: TaskSpec) {
            type = spec.taskType
            ownership = spec.ownership
        }

        /// Nil for an event that is about no task.
        init?(_ event: EventRecord, in state: ClusterState) {
            guard let key = TaskKey(tenant: event.tenant, id: event.taskID) else { return nil }
            type = event.taskType.isEmpty ? state.task(key)?.spec.taskType : event.taskType
            ownership = event.ownership
        }
    }
}

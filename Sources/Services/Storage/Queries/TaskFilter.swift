public import ClusterState
import Postgres
public import Telemetry

/// Which tasks a list is about. One meaning in two languages: `matches` for the live state, `conditions` for PostgreSQL.
/// Text is compared as bytes in both.
public struct TaskFilter: Sendable, Equatable {
    public var tenant: String
    public var status: TaskStatus?
    /// Tasks that match `status`, whatever theirs is.
    public var idsWithStatus: Set<String> = []
    /// A label, under any owner.
    public var customer: String?
    public var taskType: String?
    public var createdBy: String?
    /// Whose tasks are not wanted.
    public var hiddenCreators: [String] = [] {
        didSet { hidden = Set(hiddenCreators.map { Array($0.storable.utf8) }) }
    }
    private var hidden: Set<[UInt8]> = []
    /// Nil for the tasks of all teams.
    public var scope: TeamScope?
    public var team: String?
    /// A plan with a step of this agent.
    public var agent: String?
    public var priority: UInt32?
    /// Inclusive.
    public var createdAfter: WallTime?
    /// Exclusive.
    public var createdBefore: WallTime?
    /// Words of the title, the description or the tags.
    public var text: SearchText?
    public var failure = FailureFilter()
    public var worker: WorkerFilter?
    /// A task must have all of them.
    public var tags: [String] = []
    public var parentID: String?
    /// Whether another task has started the task.
    public var isChild: Bool?
    /// Nil for any task.
    public var ids: Set<String>?
    /// ASCII.
    public var idPrefix: String?

    /// All tasks of a tenant.
    public init(tenant: String) {
        self.tenant = tenant
    }

    public var matchesOnlyFailures: Bool { status == .failed || !failure.isEmpty }

    /// Whether a task of the live state is wanted.
    public func matches(_ task: TaskView) -> Bool {
        let created = WallTime(stored: task.record.createdWall)
        if let status, task.status != status, !idsWithStatus.contains(task.key.id) { return false }
        if let priority, task.record.priority != priority { return false }
        if let createdAfter, created < createdAfter { return false }
        if let createdBefore, created >= createdBefore { return false }
        if !Self.equal(tenant, task.key.tenant) { return false }
        if let worker, !worker.matches(task) { return false }
        if !failure.matches(task) { return false }
        if let ids, !ids.contains(task.key.id) { return false }
        if let idPrefix, !task.key.id.utf8.starts(with: idPrefix.utf8) { return false }
        if let isChild, task.record.lineage.ancestors.isEmpty == isChild { return false }
        if let parentID, task.record.lineage.ancestors.first != parentID { return false }
        if !tags.isEmpty, !Set(tags).isSubset(of: task.spec.tags) { return false }
        if let customer, !Self.equal(customer, task.spec.customer.label) { return false }
        if taskType == nil, createdBy == nil, hidden.isEmpty, agent == nil, scope == nil, team == nil, text == nil { return true }
        // Of a task that ended a while ago each look decodes it.
        let spec = task.spec
        if let taskType, !Self.equal(taskType, spec.taskType) { return false }
        if let createdBy, !Self.equal(createdBy, spec.createdBy) { return false }
        if !hidden.isEmpty, hidden.contains(Array(spec.createdBy.storable.utf8)) { return false }
        if let scope, !scope.contains(spec.ownership) { return false }
        if let team, !Self.equal(team, spec.team) { return false }
        if let agent, !spec.steps.contains(where: { Self.equal(agent, $0.agent) }) { return false }
        return text?.matches([spec.title, spec.description_p] + spec.tags) ?? true
    }

    /// As bytes of what can be stored: Swift's `==` takes different spellings of one character as equal.
    private static func equal(_ left: String, _ right: String) -> Bool {
        left.storable.utf8.elementsEqual(right.storable.utf8)
    }

    /// The same over a table `tasks` called `t`.
    func conditions(_ sql: inout BoundSQL, usesWordIndex: Bool = true) -> String {
        var conditions = ["t.tenant = \(sql.bind(.text(tenant.storable)))"]
        if let status {
            let others = idsWithStatus.isEmpty ? "" : " OR t.task_id = ANY (\(sql.bind(.textArray(Array(idsWithStatus)))))"
            conditions.append("(t.status = \(sql.bind(.text(status.name)))\(others))")
        }
        if let customer {
            conditions.append("t.execution_metadata ->> 'customer' = \(sql.bind(.text(customer.storable)))")
        }
        if let taskType { conditions.append("t.task_type = \(sql.bind(.text(taskType.storable)))") }
        if let createdBy { conditions.append("t.created_by = \(sql.bind(.text(createdBy.storable)))") }
        if !hiddenCreators.isEmpty {
            let names = sql.bind(.textArray(hiddenCreators.map(\.storable)))
            conditions.append("t.created_by <> ALL (\(names))")
        }
        let teamColumn = "t.execution_metadata ->> 'team'"
        if let scope { conditions.append(scope.condition(metadata: "t.execution_metadata", owner: "t.created_by", &sql)) }
        if let team { conditions.append("\(teamColumn) = \(sql.bind(.text(team.storable)))") }
        if let priority { conditions.append("t.priority = \(sql.bind(.int8(Int64(priority))))") }
        if let agent { conditions.append("t.assigned_agents @> \(sql.bind(.textArray([agent.storable])))") }
        if let createdAfter { conditions.append("t.created_at >= \(sql.bind(.timestamptz(createdAfter.clamped)))") }
        if let createdBefore { conditions.append("t.created_at < \(sql.bind(.timestamptz(createdBefore.clamped)))") }
        if let text, !text.words.isEmpty {
            let words = "\(sql.bind(.text(text.query)))::tsquery"
            conditions.append(usesWordIndex ? "t.search @@ \(words)" : "ts_match_vq(t.search, \(words))")
        }
        if let worker { conditions.append(worker.condition(&sql)) }
        if !tags.isEmpty {
            conditions.append("t.execution_metadata -> 'tags' ?& \(sql.bind(.textArray(tags)))::text[]")
        }
        let parentColumn = "t.execution_metadata ->> 'parent_id'"
        if let parentID { conditions.append("\(parentColumn) = \(sql.bind(.text(parentID.storable)))") }
        if let isChild { conditions.append("\(parentColumn) \(isChild ? "IS NOT NULL" : "IS NULL")") }
        if let ids { conditions.append("t.task_id = ANY (\(sql.bind(.textArray(Array(ids)))))") }
        if let idPrefix {
            let end = idPrefix + "\u{10FFFF}"
            conditions.append("t.task_id >= \(sql.bind(.text(idPrefix))) AND t.task_id < \(sql.bind(.text(end)))")
        }
        conditions += failure.conditions(&sql)
        return conditions.joined(separator: " AND ")
    }
}

extension TeamScope {
    /// `contains` in SQL. The expression for the team is null where there is none.
    /// - Parameter metadata: the JSON column with the team and the assignee.
    func condition(metadata: String, owner: String, _ sql: inout BoundSQL) -> String {
        let team = "\(metadata) ->> 'team'"
        let name = sql.bind(.text(user.storable))
        return """
            (\(team) = ANY (\(sql.bind(.textArray(teams))))
                OR \(team) IS NULL AND (\(owner) = \(name) OR \(metadata) ->> 'assignee' = \(name)))
            """
    }
}

extension WallTime {
    /// Within what `timestamptz` and RFC 3339 have in common: the years 0 to 9999. No task lies beyond.
    var clamped: WallTime {
        WallTime(
            microsecondsSince1970: min(max(microsecondsSince1970, -62_167_219_200_000_000), 253_402_300_800_000_000))
    }
}

/// Values of a statement in the order in which its text asks for them.
struct BoundSQL {
    private(set) var values: [PostgresValue] = []

    /// What stands for the value in the text: `$1` and so on.
    mutating func bind(_ value: PostgresValue) -> String {
        values.append(value)
        return "$\(values.count)"
    }
}

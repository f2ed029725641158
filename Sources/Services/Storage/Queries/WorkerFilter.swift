public import ClusterState
import JSON
import Postgres

/// Selects tasks by the queue and the version of their worker steps.
public struct WorkerFilter: Sendable, Equatable {
    private let queue: String?
    private let version: String?
    /// The queue's agents, unless a version is required. PostgreSQL has only the queues of pinned steps.
    private let agents: [String]

    /// Nil if it would select all tasks.
    public init?(queue: String?, version: String?, tenant: String, in state: ClusterState) {
        guard queue != nil || version != nil else { return nil }
        self.queue = queue
        self.version = version
        agents = version == nil ? state.agents(tenant: tenant).filter { $0.record.spec.queue == queue }.map(\.id) : []
    }

    func matches(_ task: TaskView) -> Bool {
        let isPinned = PinnedVersion.all(of: task.record).contains { pin in
            (queue == nil || pin.queue == queue) && (version == nil || pin.version == version)
        }
        return isPinned || !agents.isEmpty && task.spec.steps.contains { agents.contains($0.agent) }
    }

    /// The same over a table `tasks` called `t`.
    func condition(_ sql: inout BoundSQL) -> String {
        let members = ["queue": queue, "version": version].compactMapValues { $0.map(JSONValue.string) }
        let pattern = String(decoding: JSONValue.array([JSONValue(members: members)]).written(), as: UTF8.self)
        let isPinned = "t.execution_metadata -> 'versions' @> \(sql.bind(.text(pattern)))::jsonb"
        return agents.isEmpty ? isPinned : "(\(isPinned) OR t.assigned_agents && \(sql.bind(.textArray(agents))))"
    }
}

/// The queries, with their parameters and result columns.
public enum GraphQuery: String, CaseIterable, Sendable {
    case dependencies
    case criticalPath = "critical-path"
    case executionPath = "execution-path"
    case similarTasks = "similar-tasks"
    case shortestPath = "shortest-path"
    case agentPerformance = "agent-performance"
    case bestAgents = "best-agents"
    case affinity
    case collaboration
    case blastRadius = "blast-radius"

    public var summary: String {
        switch self {
        case .dependencies: "The tasks that a task depends on, and those that depend on it."
        case .criticalPath: "The chain of dependencies before a task that took the longest."
        case .executionPath: "A task's step attempts in order, with their agents and providers."
        case .similarTasks: "Tasks that share a task's target, type or agents."
        case .shortestPath: "The shortest connection between two tasks."
        case .agentPerformance:
            "Runs, success, quality, duration and cost of each agent. The cost leaves out calls outside these runs."
        case .bestAgents: "Agents with at least 3 runs of a task type, ranked by success and quality."
        case .affinity: "Which agents run which task types."
        case .collaboration: "Agents that worked on the same tasks, with PageRank and communities."
        case .blastRadius: "The agents and task types that depend on a provider."
        }
    }

    public var requiredParameters: [GraphParameter] {
        switch self {
        case .dependencies, .criticalPath, .executionPath, .similarTasks: [.taskID]
        case .shortestPath: [.taskID, .otherTaskID]
        case .bestAgents: [.taskType]
        case .blastRadius: [.provider]
        case .agentPerformance, .affinity, .collaboration: []
        }
    }

    /// All that it accepts, the required ones first.
    public var parameters: [GraphParameter] {
        let window: [GraphParameter] = [.from, .to, .maxTasks]
        let optional: [GraphParameter] =
            switch self {
            case .dependencies: [.direction, .depth, .limit]
            case .criticalPath: [.depth, .maxTasks]
            case .executionPath: [.limit]
            case .shortestPath: [.via, .depth] + window
            case .similarTasks, .bestAgents: [.limit] + window
            case .agentPerformance, .affinity, .collaboration, .blastRadius: [.taskType, .limit] + window
            }
        return requiredParameters + optional
    }

    /// Whether the result identifies tasks, and so needs the permission to read them.
    public var showsTasks: Bool { requiredParameters.contains(.taskID) }

    public var columns: KeyValuePairs<String, GraphColumnType> {
        switch self {
        case .dependencies:
            [
                "task_id": .task, "title": .text, "relation": .text, "depth": .integer, "status": .status,
                "duration_seconds": .seconds, "depends_on": .list,
            ]
        case .criticalPath:
            [
                "task_id": .task, "title": .text, "status": .status, "duration_seconds": .seconds,
                "cumulative_seconds": .seconds,
            ]
        case .executionPath:
            [
                "step": .text, "attempt": .integer, "agent_id": .text, "status": .status, "provider": .text,
                "started_at": .time, "duration_seconds": .seconds, "quality_score": .share, "tokens": .integer,
                "cost_usd": .dollars,
            ]
        case .similarTasks:
            [
                "task_id": .task, "title": .text, "status": .status, "similarity": .share, "same_target": .boolean,
                "same_type": .boolean, "shared_agents": .list,
            ]
        case .shortestPath: ["position": .integer, "kind": .text, "name": .text, "label": .text, "edge": .text]
        case .agentPerformance:
            [
                "agent_id": .text, "runs": .integer, "failures": .integer, "success_rate": .share,
                "quality_score": .share, "mean_duration_seconds": .seconds, "tokens": .integer, "cost_usd": .dollars,
            ]
        case .bestAgents:
            [
                "agent_id": .text, "score": .share, "runs": .integer, "success_rate": .share, "quality_score": .share,
                "mean_duration_seconds": .seconds,
            ]
        case .affinity:
            [
                "task_type": .text, "agent_id": .text, "runs": .integer, "share": .share, "success_rate": .share,
                "quality_score": .share,
            ]
        case .collaboration:
            ["agent_id": .text, "pagerank": .number, "community": .integer, "tasks": .integer, "partners": .list]
        case .blastRadius:
            [
                "agent_id": .text, "task_type": .text, "runs": .integer, "failures": .integer, "share": .share,
                "other_providers": .list,
            ]
        }
    }
}

/// How a client should show a column.
public enum GraphColumnType: String, CaseIterable, Sendable {
    case text, task, status, time, list, boolean, integer, number, share, seconds, dollars
}

/// The database that produced a response.
public enum GraphSource: String, CaseIterable, Sendable {
    case neo4j, postgresql
}

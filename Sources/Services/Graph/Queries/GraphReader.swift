import Bolt
import ClusterState
import JSON
import Telemetry

/// The reads that all queries are built from. Each sees only the tenant's tasks that are not hidden.
///
/// The Cypher is limited to what Neo4j 4.4 and 5 document. Traversals go level by level instead of using variable-length
/// patterns or recursive SQL, which enumerate paths and so can take exponential time.
struct GraphReader {
    let request: GraphRequest
    let limits: GraphLimits
    let execute: (GraphRead) async throws -> [Row]

    func result() async throws -> GraphResult {
        switch request.query {
        case .dependencies: try await dependencies()
        case .criticalPath: try await criticalPath()
        case .executionPath: try await executionPath()
        case .similarTasks: try await similarTasks()
        case .shortestPath: try await shortestPath()
        case .agentPerformance: try await agentPerformance()
        case .bestAgents: try await bestAgents()
        case .affinity: try await affinity()
        case .collaboration: try await collaboration()
        case .blastRadius: try await blastRadius()
        }
    }

    private func rows(sql: String, cypher: String, _ parameters: [String: BoltValue] = [:]) async throws -> [Row] {
        let common: [String: BoltValue] = [
            "tenant": .string(request.tenant), "hidden": BoltValue(request.hiddenCreators),
            "teams": BoltValue(request.scope?.teams ?? []), "user": .string(request.scope?.user ?? ""),
            "start": .integer(request.window.from.microsecondsSince1970),
            "stop": .integer(request.window.to.microsecondsSince1970), "task_type": .string(request.text(.taskType)),
            "max_tasks": BoltValue(request.integer(.maxTasks)),
        ]
        return try await execute(GraphRead(sql: sql, cypher: cypher, parameters: common.merging(parameters) { $1 }))
    }

    private func isVisible(_ table: String) -> String {
        let isShown = "\(table).created_by <> ALL ($hidden)"
        guard request.scope != nil else { return isShown }
        return
            """
            \(isShown) AND coalesce(\(table).execution_metadata ->> 'team' = ANY ($teams),
                \(table).created_by = $user OR \(table).execution_metadata ->> 'assignee' = $user, false)
            """
    }

    // MARK: By ID

    private func selecting(_ ids: [String]) -> [String: BoltValue] {
        ["ids": BoltValue(ids), "keys": .list(ids.map { Name(tenant: request.tenant, $0).value })]
    }

    func task(_ parameter: GraphParameter) async throws -> TaskSummary {
        let id = request.text(parameter)
        guard let task = try await tasks([id]).values.first else { throw GraphError.taskNotFound(id) }
        return task
    }

    func tasks(_ ids: [String]) async throws -> [String: TaskSummary] {
        let tasks = try await rows(
            sql: """
                SELECT \(TaskSummary.sqlColumns) FROM tasks t
                WHERE t.tenant = $tenant AND t.task_id = ANY ($ids) AND \(isVisible("t"))
                """,
            cypher: """
                UNWIND $keys AS key MATCH (t:Task {amas_key: key}) WHERE NOT t.created_by IN $hidden
                RETURN \(TaskSummary.cypherColumns)
                """, selecting(ids)
        ).decoded(TaskSummary.init)
        return Dictionary(tasks.map { ($0.id, $0) }) { $1 }
    }

    /// Each task's dependencies (upstream) or dependents, ordered by both IDs.
    func neighbours(of ids: [String], upstream: Bool) async throws -> (
        pairs: [(task: String, neighbour: String)], isTruncated: Bool
    ) {
        // `OFFSET 0` keeps the planner to one index lookup for each task.
        let join =
            upstream
            ? "SELECT * FROM tasks WHERE tenant = t.tenant AND task_id = ANY (t.depends_on)"
            : "SELECT * FROM tasks WHERE depends_on <> '{}' AND depends_on @> ARRAY[t.task_id COLLATE \"default\"]"
        let pairs = try await rows(
            sql: """
                SELECT t.task_id, n.task_id FROM tasks t, LATERAL (\(join) OFFSET 0) n
                WHERE t.tenant = $tenant AND t.task_id = ANY ($ids)
                    AND n.tenant = t.tenant AND \(isVisible("n"))
                ORDER BY 1, 2 LIMIT $limit
                """,
            cypher: """
                UNWIND $keys AS key MATCH (t:Task {amas_key: key})\(upstream ? "-[:DEPENDS_ON]->" : "<-[:DEPENDS_ON]-")(n:Task)
                WHERE n.amas_key IS NOT NULL AND NOT n.created_by IN $hidden
                RETURN t.task_id AS task, n.task_id AS neighbour ORDER BY task, neighbour LIMIT $limit
                """, selecting(ids).merging(["limit": BoltValue(limits.edgesPerStep + 1)]) { $1 }
        ).decoded { (task: try $0.text(), neighbour: try $0.text()) }
        return (Array(pairs.prefix(limits.edgesPerStep)), pairs.count > limits.edgesPerStep)
    }

    func runs(of task: TaskSummary, limit: Int) async throws -> [Run] {
        try await rows(
            sql: """
                SELECT \(Run.sqlColumns) FROM task_executions e WHERE e.tenant = $tenant AND e.task_id = $id
                ORDER BY e.attempt, e.step LIMIT $limit
                """,
            cypher: """
                MATCH (:Task {amas_key: $key})<-[e:EXECUTED]-(a:Agent) WHERE a.amas_key IS NOT NULL
                RETURN \(Run.cypherColumns) ORDER BY e.attempt, e.step LIMIT $limit
                """,
            ["id": .string(task.id), "key": Name(tenant: request.tenant, task.id).value, "limit": BoltValue(limit)]
        ).decoded(Run.init)
    }

    // MARK: The newest tasks of the time range

    private var hasType: Bool { !request.text(.taskType).isEmpty }

    private var sqlSample: String {
        """
        (SELECT * FROM tasks WHERE tenant = $tenant \(hasType ? "AND task_type = $task_type" : "")
            AND created_at >= timestamptz 'epoch' + $start * interval '1 microsecond'
            AND created_at < timestamptz 'epoch' + $stop * interval '1 microsecond' AND \(isVisible("tasks"))
        ORDER BY created_at DESC, task_id LIMIT $max_tasks) t
        """
    }

    private var cypherSample: String {
        """
        MATCH (t:Task) WHERE t.created_us >= $start AND t.created_us < $stop AND t.amas_tenant = $tenant
            \(hasType ? "AND t.task_type = $task_type" : "") AND NOT t.created_by IN $hidden
        WITH t ORDER BY t.created_us DESC, t.task_id LIMIT $max_tasks
        """
    }

    private var sqlSampleRuns: String {
        """
        \(sqlSample), LATERAL (SELECT * FROM task_executions
            WHERE tenant = t.tenant AND task_id = t.task_id AND status = ANY ($finished) OFFSET 0) e
        """
    }

    private var cypherSampleRuns: String {
        "\(cypherSample) MATCH (t)<-[e:EXECUTED]-(a:Agent) WHERE a.amas_key IS NOT NULL AND e.status IN $finished"
    }

    /// An empty result that says how many tasks the sample has, and whether the time range has more.
    func sampledResult() async throws -> GraphResult {
        let limit = request.integer(.maxTasks)
        let count = try await rows(
            sql: "SELECT count(*) FROM \(sqlSample)", cypher: "\(cypherSample) RETURN count(t)",
            ["max_tasks": BoltValue(limit + 1)]
        ).decoded { Int(try $0.integer()) }.reduce(0, +)
        var result = GraphResult()
        (result.summary, result.isTruncated) = ([("tasks_examined", .count(min(count, limit)))], count > limit)
        return result
    }

    func sampleTasks() async throws -> [TaskSummary] {
        try await rows(
            sql: "SELECT \(TaskSummary.sqlColumns) FROM \(sqlSample)",
            cypher: "\(cypherSample) RETURN \(TaskSummary.cypherColumns)"
        ).decoded(TaskSummary.init)
    }

    func runGroups() async throws -> [RunGroup] {
        try await rows(
            sql: """
                SELECT e.agent, t.task_type, e.provider, e.status, count(*), count(e.quality_ppm),
                    coalesce(sum(e.quality_ppm), 0), sum(e.duration_milliseconds)::bigint,
                    (sum(e.input_tokens) + sum(e.output_tokens))::bigint, sum(e.cost_micro_usd)::bigint
                FROM \(sqlSampleRuns) GROUP BY 1, 2, 3, 4
                """,
            cypher: """
                \(cypherSampleRuns)
                RETURN a.agent_id, t.task_type, e.provider, e.status, count(*), count(e.quality_ppm),
                    sum(coalesce(e.quality_ppm, 0)), sum(e.duration_ms), sum(e.tokens), sum(e.cost_micro_usd)
                """, ["finished": BoltValue(Run.finishedStatuses)]
        ).decoded(RunGroup.init)
    }

    /// The tasks that each pair of agents has both run. An agent is also paired with itself.
    func sharedTasks() async throws -> [(first: String, second: String, tasks: Int64)] {
        try await rows(
            sql: """
                SELECT x, y, count(*)
                FROM (SELECT array_agg(DISTINCT e.agent) AS team FROM \(sqlSampleRuns) GROUP BY t.task_id) teams,
                    unnest(team) x, unnest(team) y
                GROUP BY 1, 2
                """,
            cypher: """
                \(cypherSampleRuns) WITH t, collect(DISTINCT a.agent_id) AS team
                UNWIND team AS x UNWIND team AS y RETURN x, y, count(*)
                """, ["finished": BoltValue(Run.finishedStatuses)]
        ).decoded { (first: try $0.text(), second: try $0.text(), tasks: try $0.integer()) }
    }

    /// The best matches, newest first among equals. The target counts 4 points, the type 2 and each agent 1.
    func matches(of task: TaskSummary, limit: Int) async throws -> [(id: String, points: Int64)] {
        try await rows(
            sql: """
                SELECT task_id, points FROM (
                    SELECT t.task_id, t.created_at, CASE WHEN t.target = ANY ($targets) THEN 4 ELSE 0 END
                        + CASE WHEN t.task_type = $type THEN 2 ELSE 0 END
                        + (SELECT count(*) FROM unnest(t.assigned_agents) a WHERE a = ANY ($agents)) AS points
                    FROM \(sqlSample) OFFSET 0) scored
                WHERE points > 0 AND task_id <> $id ORDER BY points DESC, created_at DESC, task_id LIMIT $limit
                """,
            cypher: """
                \(cypherSample)
                WITH t, 4 * size([(t)-[:TARGETS]->(x:Target) WHERE x.amas_key IS NOT NULL AND x.uri IN $targets | 1])
                    + CASE WHEN t.task_type = $type THEN 2 ELSE 0 END
                    + size([(t)-[:ASSIGNED_TO]->(a:Agent) WHERE a.amas_key IS NOT NULL AND a.agent_id IN $agents | 1])
                    AS points
                WHERE points > 0 AND t.task_id <> $id
                RETURN t.task_id, points ORDER BY points DESC, t.created_us DESC, t.task_id LIMIT $limit
                """,
            [
                "id": .string(task.id), "type": .string(task.type), "agents": BoltValue(task.agents),
                "targets": BoltValue(task.target.map { [$0] } ?? []), "limit": BoltValue(limit),
            ]
        ).decoded { (id: try $0.text(), points: try $0.integer()) }
    }
}

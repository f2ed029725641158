import ClusterState
import Postgres
import Telemetry

/// Reads the runs of a time range from `run_rollups`, the changes that are not folded yet, and the rows at the range's edges.
struct RollupSQL {
    enum Source {
        /// By creation time.
        case tasks
        /// By the time at which they ended, for each agent.
        case executions
    }

    let source: Source
    let query: FiguresQuery

    /// Nil for a filter on the empty text, which in the rollups stands for all values. They know no creators or teams either.
    init?(_ source: Source, _ query: FiguresQuery) {
        guard query.taskType != "", query.agent != "", !query.isRestricted else { return nil }
        (self.source, self.query) = (source, query)
    }

    /// The number of runs for each status.
    var counts: PostgresStatement {
        var sql = BoundSQL()
        let rows = rows(&sql, largest: .day)
        return PostgresStatement(
            "SELECT status, sum(runs)::bigint AS total FROM (\(rows)) r GROUP BY status", sql.values)
    }

    /// One row for each agent, bucket and status, in this order.
    var sums: PostgresStatement {
        var sql = BoundSQL()
        let rows = rows(&sql, largest: query.bucket)
        let sums = ["runs", "quality_count", "quality_ppm", "input_tokens", "output_tokens", "cost_micro_usd"]
        return PostgresStatement(
            """
            SELECT agent, date_trunc('\(query.bucket.rawValue)', at, 'UTC') AS start, status,
                \(sums.map { "coalesce(sum(\($0)), 0)::bigint AS \($0)" }.joined(separator: ", ")),
                string_agg(durations, ' ') AS durations
            FROM (\(rows)) r GROUP BY 1, 2, 3 HAVING sum(runs) > 0 ORDER BY 1, 2, 3
            """, sql.values)
    }

    private func rows(_ sql: inout BoundSQL, largest: FiguresQuery.Bucket) -> String {
        let hasMinutes = query.taskType == nil && (source == .executions || query.agent == nil)
        let units = [FiguresQuery.Bucket.day, .hour, .minute].filter {
            $0.seconds <= largest.seconds && ($0 != .minute || hasMinutes)
        }
        let range = RollupRange(from: query.from, to: query.to, units: units)
        let tenant = sql.bind(.text(query.tenant.storable))
        let type = query.taskType.map { sql.bind(.text($0.storable)) + "::text" }
        let agent = query.agent.map { sql.bind(.text($0.storable)) + "::text" }
        func within(_ time: Range<Int64>, _ column: String) -> String {
            let ends = [time.lowerBound, time.upperBound].map {
                sql.bind(.timestamptz(WallTime(microsecondsSince1970: $0)))
            }
            return "\(column) >= \(ends[0])::timestamptz AND \(column) < \(ends[1])::timestamptz"
        }
        let isExecution = source == .executions
        let ofType = type.map { " AND task_type = \($0)" } ?? ""
        let changes = """
            SELECT sign, \(isExecution ? "agents[1]" : "''") AS agent, at, status, duration_milliseconds, quality_ppm,
                input_tokens, output_tokens, cost_micro_usd
            FROM rollup_changes WHERE tenant = \(tenant) AND is_execution = \(isExecution) AND \(within(range.covered, "at"))
                \(ofType)\(agent.map { " AND \($0) = ANY (agents)" } ?? "")
            """
        let edges = range.edges.map { edge in
            switch source {
            case .tasks:
                """
                SELECT 1, '', created_at, status, duration_milliseconds, quality_ppm,
                    (execution_metadata -> 'tokens' ->> 'input')::bigint, (execution_metadata -> 'tokens' ->> 'output')::bigint,
                    (execution_metadata ->> 'cost_micro_usd')::bigint
                FROM tasks WHERE tenant = \(tenant) AND \(within(edge, "created_at"))
                    \(ofType)\(agent.map { " AND \($0) = ANY (assigned_agents)" } ?? "")
                """
            case .executions:
                // The index on the time begins with the agent, so the query lists the agents first.
                """
                SELECT 1, e.agent, e.completed_at, e.status, e.duration_milliseconds, e.quality_ppm, e.input_tokens,
                    e.output_tokens, e.cost_micro_usd
                FROM task_executions e WHERE e.tenant = \(tenant) AND e.status <> 'running' AND \(within(edge, "e.completed_at"))
                    AND e.agent = \(agent ?? "ANY (ARRAY(\(Self.agents(of: tenant))))")
                    \(type.map { "AND (SELECT t.task_type FROM tasks t WHERE t.tenant = e.tenant AND t.task_id = e.task_id) = \($0)" } ?? "")
                """
            }
        }
        let single = """
            SELECT agent COLLATE "C" AS agent, at, status, sign AS runs,
                CASE WHEN quality_ppm IS NOT NULL THEN sign END AS quality_count, sign * quality_ppm AS quality_ppm,
                sign * input_tokens AS input_tokens, sign * output_tokens AS output_tokens, sign * cost_micro_usd AS cost_micro_usd,
                CASE WHEN status = 'completed' THEN duration_bin(duration_milliseconds) || ':' || sign END AS durations
            FROM (\(([changes] + edges).joined(separator: " UNION ALL "))) single
            """
        let ofAgent = isExecution && agent == nil ? "" : "AND agent = \(agent ?? "''")"
        let parts = range.parts.map { part in
            """
            SELECT \(isExecution ? "agent" : "''"), start, status, runs, quality_count, quality_ppm, input_tokens, output_tokens,
                cost_micro_usd, durations
            FROM run_rollups WHERE tenant = \(tenant) AND is_execution = \(isExecution) AND unit = '\(part.unit.rawValue)'
                AND task_type = \(type ?? "''") \(ofAgent) AND \(within(part.time, "start"))
            """
        }
        return ([single] + parts).joined(separator: " UNION ALL ")
    }

    private static func agents(of tenant: String) -> String {
        """
        WITH RECURSIVE found (agent) AS (
            SELECT min(agent) FROM task_executions WHERE tenant = \(tenant)
            UNION ALL SELECT (SELECT min(n.agent) FROM task_executions n WHERE n.tenant = \(tenant) AND n.agent > found.agent)
            FROM found WHERE found.agent IS NOT NULL
        ) SELECT agent FROM found
        """
    }
}

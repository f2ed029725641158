import ClusterState
import Postgres

/// The statements of `FigureQueries`: first the rows that count, then what they come to, with
/// the totals as the rows that have no start.
enum FiguresSQL {
    static let taskStatuses = TaskStatus.allCases.map(\.name)

    /// By the time at which tasks were created.
    static func tasks(_ query: FiguresQuery) -> PostgresStatement {
        var sql = BoundSQL()
        var filter = query.tasks
        (filter.createdAfter, filter.createdBefore) = (query.from, query.to)
        filter.agent = query.agent
        let conditions = filter.conditions(&sql)
        let bucket = sql.bind(.text(query.bucket.rawValue))
        return PostgresStatement(
            """
            SELECT run.start, \(sums(taskStatuses)) FROM (
                SELECT date_trunc(\(bucket)::text, t.created_at, 'UTC') AS start, t.status, t.duration_milliseconds,
                    t.quality_ppm, (t.execution_metadata -> 'tokens' ->> 'input')::bigint AS input_tokens,
                    (t.execution_metadata -> 'tokens' ->> 'output')::bigint AS output_tokens,
                    (t.execution_metadata ->> 'cost_micro_usd')::bigint AS cost_micro_usd
                FROM tasks t WHERE \(conditions)
            ) run GROUP BY GROUPING SETS ((run.start), ()) ORDER BY run.start
            """, sql.values)
    }

    /// By the time at which executions ended.
    /// - Parameter newest: of each agent asked for only so many count, the last ones; nil: all.
    static func agents(_ query: FiguresQuery, newest: Int?) -> PostgresStatement {
        var sql = BoundSQL()
        var conditions = """
            e.tenant = \(sql.bind(.text(query.tenant.storable))) AND e.status <> 'running'
            AND e.completed_at >= \(sql.bind(.timestamptz(query.from)))
            AND e.completed_at < \(sql.bind(.timestamptz(query.to)))
            """
        if let agent = query.agent { conditions += " AND e.agent = \(sql.bind(.text(agent.storable)))" }
        if query.taskType != nil || query.isRestricted {
            conditions += """
                 AND EXISTS (SELECT FROM tasks t WHERE t.tenant = e.tenant AND t.task_id = e.task_id
                    AND \(query.tasks.conditions(&sql)))
                """
        }
        if let newest {
            conditions += " ORDER BY e.agent, e.completed_at DESC LIMIT \(sql.bind(.int8(Int64(newest))))"
        }
        let bucket = sql.bind(.text(query.bucket.rawValue))
        return PostgresStatement(
            """
            SELECT run.agent, run.start, \(sums(RunFigures.executionStatuses)) FROM (
                SELECT e.agent, date_trunc(\(bucket)::text, e.completed_at, 'UTC') AS start, e.status,
                    e.duration_milliseconds, e.quality_ppm, e.input_tokens, e.output_tokens, e.cost_micro_usd
                FROM task_executions e WHERE \(conditions)
            ) run GROUP BY GROUPING SETS ((run.agent, run.start), (run.agent)) ORDER BY run.agent, run.start
            """, sql.values)
    }

    private static func sums(_ statuses: [String]) -> String {
        let counts = statuses.map { "count(*) FILTER (WHERE run.status = '\($0)') AS \($0)" }
        return counts.joined(separator: ", ") + """
            ,
                percentile_disc(ARRAY[0.5, 0.95]) WITHIN GROUP (ORDER BY run.duration_milliseconds)
                    FILTER (WHERE run.status = 'completed') AS times,
                round(avg(run.quality_ppm) FILTER (WHERE run.status = 'completed'))::bigint AS quality_ppm,
                coalesce(sum(run.input_tokens), 0)::bigint AS input_tokens,
                coalesce(sum(run.output_tokens), 0)::bigint AS output_tokens,
                coalesce(sum(run.cost_micro_usd), 0)::bigint AS cost_micro_usd
            """
    }
}

import Postgres
import Telemetry

struct TestTask {
    var id: String
    var tenant = "default"
    var type = "review"
    var creator = "alice"
    var target: String?
    var dependsOn: [String] = []
    var agents = ["a"]
    var status = "completed"
    var milliseconds: Int64? = 1_000
    var minutesAgo: Int64 = 1
    var runs: [TestRun] = []
}

struct TestRun {
    var step = 0
    var attempt = 1
    var status = "completed"
    var provider: String? = "p"
    var qualityPpm: Int64? = 500_000
}

/// Writes rows as the task projection does.
extension Fixture {
    /// - Parameter advances: false leaves the watermark behind, as while a log entry is only partly written.
    func write(_ task: TestTask, advances: Bool = true) async throws {
        let revision = """
            (SELECT greatest(revision, (SELECT revision FROM tasks WHERE tenant = $1 AND task_id = $2)) + 1 FROM projection)
            """
        let key: [PostgresValue] = [.text(task.tenant), .text(task.id)]
        let created = PostgresTimestamp(
            microsecondsSinceUnixEpoch: Self.now.microsecondsSince1970 - task.minutesAgo * 60_000_000)
        let row = PostgresStatement(
            """
            INSERT INTO tasks (tenant, task_id, revision, title, description, task_type, target, priority, status,
                strategy, plan, depends_on, assigned_agents, duration_milliseconds, execution_metadata, created_at,
                updated_at, created_by, search, content_bytes)
            SELECT $1::text, $2::text, \(revision), 'Task "' || $2 || '"', '', $3, $4::text, 5, $5, 'plan', '[]', $6, $7,
                $8::bigint, '{}', $9, $9, $10, '', 0
            ON CONFLICT ON CONSTRAINT tasks_task_id DO UPDATE SET revision = EXCLUDED.revision,
                status = EXCLUDED.status, duration_milliseconds = EXCLUDED.duration_milliseconds
            """,
            key + [
                .text(task.type), PostgresValue(task.target), .text(task.status), .textArray(task.dependsOn),
                .textArray(task.agents), PostgresValue(task.milliseconds), .timestamptz(created), .text(task.creator),
            ])
        let runs = task.runs.map { run in
            PostgresStatement(
                """
                INSERT INTO task_executions AS e (tenant, task_id, step, attempt, revision, step_id, agent, status,
                    provider, input_tokens, output_tokens, cost_micro_usd, started_at, completed_at,
                    duration_milliseconds, quality_ppm)
                SELECT tenant, task_id, $3, $4, revision, 's' || $3, $5, $6::text, $7::text, 100, 20, 1500, created_at,
                    CASE WHEN $6 <> 'running' THEN created_at + interval '2.000001 s' END, 2000, $8::bigint
                FROM tasks WHERE tenant = $1 AND task_id = $2
                ON CONFLICT (tenant, task_id, step, attempt) DO UPDATE SET revision = EXCLUDED.revision,
                    status = EXCLUDED.status, provider = EXCLUDED.provider, completed_at = EXCLUDED.completed_at,
                    quality_ppm = EXCLUDED.quality_ppm
                WHERE e.status <> EXCLUDED.status
                """,
                key + [
                    PostgresValue(run.step), PostgresValue(run.attempt), .text(task.agents[run.step]),
                    .text(run.status), PostgresValue(run.provider), PostgresValue(run.qualityPpm),
                ])
        }
        let advance = PostgresStatement("UPDATE projection SET revision = (SELECT max(revision) FROM tasks)")
        _ = try await pool.pipeline([row] + runs + (advances ? [advance] : []))
    }

    func delete(_ id: String, tenant: String = "default") async throws {
        try await sql(
            """
            WITH deleted AS (DELETE FROM tasks WHERE tenant = $1 AND task_id = $2 RETURNING tenant, task_id)
            INSERT INTO task_deletions (tenant, task_id) SELECT * FROM deleted
            """, [.text(tenant), .text(id)])
    }

    func pruneDeletions() async throws {
        try await sql(
            """
            WITH pruned AS (DELETE FROM task_deletions RETURNING sequence)
            UPDATE projection
            SET deletions_pruned_through = greatest(deletions_pruned_through, (SELECT max(sequence) FROM pruned))
            """)
    }

    private static let tables = ["projection", "tasks", "task_executions", "task_deletions", "graph_projection"]

    func saveDatabase() async throws {
        for table in Self.tables {
            try await sql("DROP TABLE IF EXISTS saved_\(table)")
            try await sql("CREATE TABLE saved_\(table) AS TABLE \(table)")
        }
    }

    /// Like a failover to a replica that stopped at `saveDatabase`.
    func restoreDatabase() async throws {
        for table in Self.tables.reversed() { try await sql("DELETE FROM \(table)") }
        for table in Self.tables {
            let columns: String = try await sql(
                """
                SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
                WHERE attrelid = '\(table)'::regclass AND attnum > 0 AND attgenerated = '' AND NOT attisdropped
                """)[0].decode(at: 0)
            try await sql(
                "INSERT INTO \(table) (\(columns)) OVERRIDING SYSTEM VALUE SELECT \(columns) FROM saved_\(table)")
        }
    }
}

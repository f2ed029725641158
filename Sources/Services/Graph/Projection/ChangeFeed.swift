import Postgres
import Storage

/// The PostgreSQL side of the graph projection. It takes no lock on the tasks or the watermark.
struct ChangeFeed {
    let pool: PostgresPool
    let limits: GraphLimits

    private static let state = PostgresStatement(
        """
        SELECT p.revision, greatest(p.deletions_pruned_through, (SELECT max(sequence) FROM task_deletions)),
            (SELECT count(*) FROM (SELECT FROM tasks WHERE revision > p.revision ORDER BY revision, id) ahead),
            p.deletions_pruned_through, g.build, coalesce(g.batch, 0)
        FROM projection p LEFT JOIN graph_projection g ON true
        """)

    private static let taskColumns = "t.id, t.revision, t.tenant, \(TaskSummary.sqlColumns)"

    func state(of cluster: ClusterIdentity) async throws -> SourceState {
        try Self.decodeState(await pool.rows(Self.state, of: cluster, operation: "graph_position"))
    }

    /// - Parameter build: nil makes the leader start a new one.
    func setBuild(_ build: Int64?, of cluster: ClusterIdentity) async throws {
        let statement = PostgresStatement(
            """
            INSERT INTO graph_projection (build, batch)
            SELECT $1::bigint, 0 FROM projection WHERE cluster_id = $2 AND generation <= $3
            ON CONFLICT (only_row) DO UPDATE SET build = EXCLUDED.build, batch = 0
            """, [PostgresValue(build), .text(cluster.clusterID), .int8(Int64(cluster.generation))])
        _ = try await pool.rows(statement, of: cluster, operation: "graph_build")
    }

    /// The next batch; nil if the cursor is no longer valid. The batch is counted in the transaction that reads it, so
    /// a database that loses any of its rows also loses the count.
    func changes(after cursor: GraphCursor) async throws -> Changes? {
        try await pool.withSnapshot(.repeatableRead, of: cursor.cluster, timeout: limits.writeTimeout) { connection in
            func rows(_ sql: String, _ values: [PostgresValue] = []) async throws -> [Row] {
                try [Row](await connection.query(sql, values, operation: "graph_changes", timeout: limits.writeTimeout))
            }
            let source = try Self.decodeState(await rows(Self.state.sql))
            guard cursor.continues(source, of: cursor.cluster) else { return nil }
            var changes = Changes(position: source.position, batch: source.batch + 1)
            let limit = PostgresValue(limits.batchTasks)

            let deletions = try await rows(
                "SELECT sequence, tenant, task_id FROM task_deletions WHERE sequence > $1 ORDER BY sequence LIMIT $2",
                [.int8(cursor.deletion), limit]
            ).decoded { (sequence: try $0.integer(), tenant: try $0.text(), id: try $0.text()) }
            changes.deleted = Set(deletions.map { Name(tenant: $0.tenant, $0.id) }).sorted()
            changes.lastDeletion = deletions.last?.sequence

            var tasks = try await rows(
                """
                SELECT \(Self.taskColumns) FROM tasks t WHERE (t.revision, t.id) > ($1, $2)
                ORDER BY t.revision, t.id LIMIT $3
                """, [.int8(cursor.revision), .int8(cursor.row), limit]
            ).decoded(Self.decodeTask)
            changes.lastRow = tasks.last.map { ($0.revision, $0.row) }
            changes.isLast = max(tasks.count, deletions.count) < limits.batchTasks

            if !deletions.isEmpty {
                var known = Set(tasks.map(\.key))
                tasks += try await rows(
                    """
                    SELECT \(Self.taskColumns) FROM unnest($1::text[], $2::text[]) AS d (tenant, task_id)
                    JOIN tasks t ON t.tenant = d.tenant AND t.task_id = d.task_id
                    """, [.textArray(deletions.map(\.tenant)), .textArray(deletions.map(\.id))]
                ).decoded(Self.decodeTask).filter { known.insert($0.key).inserted }
            }

            for var row in try await rows(
                """
                SELECT t.place, e.revision, \(Run.sqlColumns)
                FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS t (tenant, task_id, place),
                    LATERAL (SELECT * FROM task_executions WHERE tenant = t.tenant AND task_id = t.task_id OFFSET 0) e
                """, [.textArray(tasks.map(\.tenant)), .textArray(tasks.map(\.task.id))])
            {
                let place = Int(try row.integer()) - 1
                tasks[place].runs.append((try row.integer(), try Run(&row)))
            }
            changes.tasks = tasks
            _ = try await rows("UPDATE graph_projection SET batch = batch + 1")
            return changes
        }
    }

    /// The dependencies on these tasks. A dependent can reach the graph before the task that it depends on.
    func dependencies(on tasks: [ChangedTask], of cluster: ClusterIdentity) async throws -> [Dependency] {
        if tasks.isEmpty { return [] }
        let statement = PostgresStatement(
            """
            SELECT d.tenant, t.task_id, d.task_id FROM unnest($1::text[], $2::text[]) AS d (tenant, task_id),
                LATERAL (SELECT tenant, task_id FROM tasks
                    WHERE depends_on <> '{}' AND depends_on @> ARRAY[d.task_id] OFFSET 0) t
            WHERE t.tenant = d.tenant
            """, [.textArray(tasks.map(\.tenant)), .textArray(tasks.map(\.task.id))])
        let rows = try await pool.rows(statement, of: cluster, operation: "graph_changes", timeout: limits.writeTimeout)
        return try rows.decoded { row in
            let tenant = try row.text()
            return Dependency(task: Name(tenant: tenant, try row.text()), on: Name(tenant: tenant, try row.text()))
        }
    }

    private static func decodeTask(_ row: inout Row) throws -> ChangedTask {
        try ChangedTask(row: row.integer(), revision: row.integer(), tenant: row.text(), task: TaskSummary(&row))
    }

    private static func decodeState(_ rows: [Row]) throws -> SourceState {
        guard var row = rows.first else { throw StorageError.notMigrated }
        return try SourceState(
            position: Position(revision: row.integer(), deletion: row.integer(), tasksAhead: row.integer()),
            deletionsPrunedThrough: row.integer(), build: row.optionalInteger(), batch: row.integer())
    }
}

struct Dependency: Hashable {
    let task: Name
    let on: Name
}

public import Postgres

/// Adds up what PostgreSQL has of tasks and of the attempts at their steps.
public struct FigureQueries: Sendable {
    private let pool: PostgresPool
    private let limits: StorageLimits

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits()) {
        self.pool = pool
        self.limits = limits
    }

    /// What the tasks that were created in a time come to.
    ///
    /// - Throws: `unavailable`, `foreignDatabase`, `newerGeneration`, `notMigrated`, `failed`.
    public func tasks(_ query: FiguresQuery, of cluster: ClusterIdentity) async throws(StorageError) -> FigureSeries {
        if let rolledUp = try await rolledUp(.tasks, query, of: cluster) { return rolledUp.first?.series ?? FigureSeries() }
        let rows = try await pool.rows(
            FiguresSQL.tasks(query), of: cluster, operation: "task_figures", timeout: limits.figuresDeadline)
        var series = FigureSeries()
        do throws(PostgresError) {
            for row in rows { try series.take(row, statuses: FiguresSQL.taskStatuses) }
        } catch {
            throw StorageError(error)
        }
        return series
    }

    /// What the attempts at steps that ended in a time come to, for each agent that has any, in the order of their ids.
    ///
    /// - Parameter newest: only so many count, the last ones; for a query about one agent.
    /// - Throws: what `tasks` throws.
    public func agents(
        _ query: FiguresQuery, newest: Int? = nil, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [AgentFigures] {
        precondition(newest == nil || query.agent != nil, "the last ones of several agents would be those of one")
        if newest == nil, let rolledUp = try await rolledUp(.executions, query, of: cluster) { return rolledUp }
        let rows = try await pool.rows(
            FiguresSQL.agents(query, newest: newest), of: cluster, operation: "agent_figures",
            timeout: newest == nil ? limits.figuresDeadline : limits.readDeadline)
        var agents: [AgentFigures] = []
        do throws(PostgresError) {
            for row in rows {
                let agent: String = try row.decode("agent")
                let isNew = agents.last.map { !$0.agent.utf8.elementsEqual(agent.utf8) } ?? true
                if isNew { agents.append(AgentFigures(agent: agent, series: FigureSeries())) }
                try agents[agents.count - 1].series.take(row, statuses: RunFigures.executionStatuses)
            }
        } catch {
            throw StorageError(error)
        }
        return agents
    }

    /// Everyone who has a task, including removed users. It reads one index entry for each.
    public func creators(tenant: String, of cluster: ClusterIdentity) async throws(StorageError) -> [String] {
        let statement = PostgresStatement(
            """
            WITH RECURSIVE creators (name) AS (
                SELECT min(created_by) FROM tasks WHERE tenant = $1
                UNION ALL
                SELECT (SELECT min(created_by) FROM tasks WHERE tenant = $1 AND created_by > c.name)
                FROM creators c WHERE c.name IS NOT NULL
            )
            SELECT name FROM creators WHERE name IS NOT NULL
            """, [.text(tenant)])
        return try await pool.rows(statement, of: cluster, operation: "graph_creators", timeout: limits.figuresDeadline)
            .decoded { (row) throws(PostgresError) -> String in try row.decode("name") }
    }

    /// Changes whenever a task or an execution in the database does, also if PostgreSQL goes back in time.
    public func version(of cluster: ClusterIdentity) async throws(StorageError) -> String {
        let statement = PostgresStatement(
            "SELECT concat_ws('/', cluster_id, generation, revision, extract(epoch FROM updated_at)) AS version FROM projection")
        return try await pool.rows(statement, of: cluster, operation: "storage_version", timeout: limits.readDeadline)
            .decoded { (row) throws(PostgresError) -> String in try row.decode("version") }.first ?? cluster.clusterID
    }

    /// Nil if the rollups cannot serve the query, or if it has so few runs that they are read for exact percentiles.
    private func rolledUp(
        _ source: RollupSQL.Source, _ query: FiguresQuery, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [AgentFigures]? {
        guard let sql = RollupSQL(source, query) else { return nil }
        return try await Snapshot.read(pool, of: cluster, scans: true, timeout: limits.figuresDeadline) {
            (snapshot) async throws(StorageError) -> [AgentFigures]? in
            guard snapshot.hasRollups else { return nil }
            let rows = try await snapshot.rows([sql.sums], source == .tasks ? "task_figures" : "agent_figures")[0]
            do throws(PostgresError) {
                let agents = try RunSums.series(of: rows)
                let runs = agents.reduce(0) { $0 + $1.series.totals.total }
                return runs == 0 || runs > limits.exactRuns ? agents : nil
            } catch {
                throw StorageError(error)
            }
        }
    }
}

/// What the attempts of one agent come to.
public struct AgentFigures: Sendable, Equatable {
    public var agent: String
    public var series: FigureSeries
}

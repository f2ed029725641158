public import ClusterState
public import Postgres
public import Telemetry

/// Reads the trends of agents, and updates their sums.
public struct TrendQueries: Sendable {
    public static let foldBatch = 5_000
    private static let foldTimeout = Duration.seconds(60)
    /// A regression is reported for this long, and compared with runs up to twice as old.
    private static let regressionSeconds: Int64 = 7 * 86_400
    /// The search for a regression's start has at least this much in minutes, and in hours.
    private static let secondsByMinute: Int64 = 15 * 60
    private static let secondsByHour: Int64 = 86_400

    private let pool: PostgresPool
    private let limits: StorageLimits

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits()) {
        self.pool = pool
        self.limits = limits
    }

    /// Moves one batch of changed tasks into the sums, and returns its size.
    public func fold(of cluster: ClusterIdentity) async throws(StorageError) -> Int {
        var sql = BoundSQL()
        let isOurs = cluster.ownsDatabase(&sql)
        let statement = PostgresStatement("SELECT fold_trends(\(Self.foldBatch)) AS done WHERE \(isOurs)", sql.values)
        return try await pool.rows(statement, of: cluster, operation: "trends_fold", timeout: Self.foldTimeout)
            .decoded { row throws(PostgresError) -> Int in try row.decode("done") }.first ?? 0
    }

    /// The cells of the buckets that start in the query's range, oldest first. There are none by week.
    public func cells(of agent: String, _ query: FiguresQuery, of cluster: ClusterIdentity) async throws(StorageError)
        -> [TrendCell]
    {
        let part = Self.part(query.bucket, from: query.from, to: query.to)
        return try await cells(of: [agent], in: [part], query, hasDetails: true, cluster)
    }

    /// The fewest cells that cover the time from the query's first minute to the end of its last day.
    public func totals(of agent: String, _ query: FiguresQuery, of cluster: ClusterIdentity) async throws(StorageError)
        -> [TrendCell]
    {
        let range = RollupRange(
            from: query.from.roundedDown(to: .minute), to: query.to.roundedUp(to: .day), units: [.day, .hour, .minute])
        return try await cells(of: [agent], in: range.parts, query, hasDetails: true, cluster)
    }

    /// The regressions of these agents at the end of the query's range.
    public func regressions(
        of agents: [String], _ query: FiguresQuery, in state: ClusterState, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [Regression] {
        func ago(_ seconds: Int64) -> WallTime {
            WallTime(microsecondsSince1970: query.to.microsecondsSince1970 - seconds * 1_000_000)
        }
        let hours = ago(Self.secondsByHour).roundedDown(to: .day)
        let minutes = ago(Self.secondsByMinute).roundedDown(to: .hour)
        let parts = [
            Self.part(.day, from: ago(2 * Self.regressionSeconds).roundedDown(to: .day), to: hours),
            Self.part(.hour, from: hours, to: minutes), Self.part(.minute, from: minutes, to: query.to),
        ]
        let earliest = ago(Self.regressionSeconds)
        @Sendable func search(half: Int) async -> Result<[Regression], StorageError> {
            let share = stride(from: half, to: agents.count, by: 2).map { agents[$0] }
            do throws(StorageError) {
                let all = try await cells(of: share, in: parts, query, hasDetails: false, cluster)
                let found = Dictionary(grouping: all, by: \.agent).flatMap { agent, cells in
                    let rollout = AgentRollout(of: agent, tenant: query.tenant, in: state)
                    let detector = RegressionDetector(agent: agent, cells: cells, rollout: rollout, earliest: earliest)
                    return detector.regressions
                }
                return .success(found)
            } catch {
                return .failure(error)
            }
        }
        // Agents are independent, so each half is read and searched on its own connection and thread.
        let other = Task.detached { await search(half: 1) }
        let found = try await search(half: 0).get() + other.value.get()
        return found.sorted { $0.agent < $1.agent }
    }

    private static func part(_ unit: FiguresQuery.Bucket, from: WallTime, to: WallTime) -> RollupRange.Part {
        RollupRange.Part(unit: unit, time: from.microsecondsSince1970..<to.microsecondsSince1970)
    }

    private func cells(
        of agents: [String], in parts: [RollupRange.Part], _ query: FiguresQuery, hasDetails: Bool,
        _ cluster: ClusterIdentity
    ) async throws(StorageError) -> [TrendCell] {
        guard !parts.isEmpty, !agents.isEmpty else { return [] }
        var sql = BoundSQL()
        let sources = parts.map { Self.source(of: agents, in: $0, query, &sql) }.joined(separator: " UNION ALL ")
        let statement = PostgresStatement(
            """
            SELECT \(TrendCell.columns(hasDetails: hasDetails)) FROM (\(sources)) c
            ORDER BY start DESC LIMIT \(limits.trendCells)
            """, sql.values)
        return try await pool.rows(statement, of: cluster, operation: "trends_read", timeout: limits.figuresDeadline)
            .decoded { row throws(PostgresError) in try TrendCell(row, hasDetails: hasDetails) }.reversed()
    }

    /// The sums know teams but not a policy, so the samples are added up for a caller from whom it hides users.
    private static func source(
        of agents: [String], in part: RollupRange.Part, _ query: FiguresQuery, _ sql: inout BoundSQL
    ) -> String {
        let names = query.scope.map { ["user:\($0.user.storable)"] + Set($0.teams).map { "team:\($0)" } } ?? [""]
        let audiences = sql.bind(.textArray(names))
        let tenant = sql.bind(.text(query.tenant.storable))
        let agents = sql.bind(.textArray(agents))
        let from = sql.bind(.timestamptz(WallTime(microsecondsSince1970: part.time.lowerBound).clamped))
        let to = sql.bind(.timestamptz(WallTime(microsecondsSince1970: part.time.upperBound).clamped))
        if query.hiddenCreators.isEmpty {
            return """
                SELECT r.* FROM unnest(\(audiences)) AS u (name), unnest(\(agents)) AS a (id), LATERAL (
                    SELECT * FROM trend_rollups WHERE tenant = \(tenant) AND unit = '\(part.unit.rawValue)'
                        AND audience = u.name AND agent = a.id AND start >= \(from) AND start < \(to) OFFSET 0) r
                """
        }
        let hidden = sql.bind(.textArray(query.hiddenCreators.map(\.storable)))
        return """
            SELECT agent, date_bin('1 \(part.unit.rawValue)', at, 'epoch') AS start, version, model, prompt, score,
                count(*) AS samples, sum(failures) AS failures, sum(tokens) AS tokens, sum(value) AS value,
                sum(cost_micro_usd) AS cost_micro_usd, sum(value * value) AS squares,
                histogram_sum(string_agg(duration_bin || ':1', ' ')) AS durations
            FROM trend_samples WHERE tenant = \(tenant) AND agent = ANY (\(agents)) AND at >= \(from) AND at < \(to)
                AND audiences && \(audiences) AND created_by <> ALL (\(hidden))
            GROUP BY 1, 2, 3, 4, 5, 6
            """
    }
}

extension WallTime {
    public func roundedDown(to unit: FiguresQuery.Bucket) -> WallTime {
        let width = unit.seconds * 1_000_000
        return WallTime(microsecondsSince1970: microsecondsSince1970 - (microsecondsSince1970 % width + width) % width)
    }

    public func roundedUp(to unit: FiguresQuery.Bucket) -> WallTime {
        WallTime(microsecondsSince1970: microsecondsSince1970 + unit.seconds * 1_000_000 - 1).roundedDown(to: unit)
    }
}

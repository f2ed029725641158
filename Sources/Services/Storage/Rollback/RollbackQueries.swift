public import ClusterState
public import Postgres
import Raft

/// The newest revisions that a cluster has written to PostgreSQL.
public struct DatabaseProgress: Equatable, Sendable {
    public let cluster: ClusterIdentity
    /// The newest revision of tasks and conversations. The leader reports these writes to the log.
    public let reported: Revision
    /// The newest revision of anything, including events, audit records and users.
    public let newest: Revision

    public init(cluster: ClusterIdentity, reported: Revision, newest: Revision) {
        self.cluster = cluster
        self.reported = reported
        self.newest = newest
    }
}

/// Reads what PostgreSQL has beyond a log. It changes nothing, and works with the schema of every release.
public struct RollbackQueries: Sendable {
    private static let timeout = Duration.seconds(3)

    private static let tables = """
        SELECT to_regclass('projection') IS NOT NULL AS has_projection,
            to_regclass('audit_logs') IS NOT NULL AS has_audit,
            to_regclass('conversation_archive') IS NOT NULL AS has_conversations
        """
    /// Reading the row as JSON tolerates the columns that later migrations add.
    private static let projection = """
        SELECT cluster_id, generation, revision, coalesce(greatest((to_jsonb(p) ->> 'events_revision')::bigint,
            (to_jsonb(p) ->> 'directory_revision')::bigint), 0) AS other_revision
        FROM projection p
        """
    private static let conversations = "SELECT mark FROM conversation_archive"
    private static let audit = "SELECT line FROM audit_logs ORDER BY generation DESC, number DESC LIMIT 1"
    private static let nothing = "SELECT 1 WHERE false"

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    /// Returns nil for a database that no cluster has written to.
    public func progress() async throws(StorageError) -> DatabaseProgress? {
        do throws(PostgresError) {
            let found = try await pool.query(Self.tables, operation: "rollback_check", timeout: Self.timeout)[0]
            guard try found.decode("has_projection", as: Bool.self) else { return nil }
            let hasConversations: Bool = try found.decode("has_conversations")
            let hasAudit: Bool = try found.decode("has_audit")
            let queries = [
                Self.projection, hasConversations ? Self.conversations : Self.nothing,
                hasAudit ? Self.audit : Self.nothing,
            ]
            let results = try await pool.pipeline(
                queries.map { PostgresStatement($0) }, operation: "rollback_check", timeout: Self.timeout)
            guard let row = results[0].first else { return nil }
            let cluster = ClusterIdentity(
                clusterID: try row.decode("cluster_id"), generation: try row.unsigned("generation"))
            let mark: UInt64 = try results[1].first?.unsigned("mark") ?? 0
            let line: String = try results[2].first?.decode("line") ?? ""
            let reported = Revision(rawValue: max(try row.unsigned("revision"), mark))
            let newest = max(
                reported, Revision(rawValue: try row.unsigned("other_revision")), AuditLine.revision(of: line),
                Revision(generation: cluster.generation, index: .zero))
            return DatabaseProgress(cluster: cluster, reported: reported, newest: newest)
        } catch {
            throw StorageError(error)
        }
    }

    /// The tasks of the state that PostgreSQL has changed after the fork.
    public func laterOutcomes(
        of state: ClusterState, after fork: Revision, in cluster: ClusterIdentity
    ) async throws(StorageError) -> [LaterOutcome] {
        try await LaterOutcome.read(after: state, sharedThrough: fork, from: pool, of: cluster)
    }

    /// The audit records of the changes after the fork, which continuing from the state undoes.
    public func undoneChanges(
        of state: ClusterState, after fork: Revision, keeping outcomes: [LaterOutcome], in cluster: ClusterIdentity
    ) async throws(StorageError) -> [String] {
        // The state's own chain has grown since the fork, but none of that has been written.
        try await AuditQueries(pool: pool).undoneChanges(
            afterRecord: state.auditHead.persistedNumber, generation: fork.generation, keeping: outcomes, of: cluster
        ).filter { AuditLine.revision(of: $0) > fork }
    }
}

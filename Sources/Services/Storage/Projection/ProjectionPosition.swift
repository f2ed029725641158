public import ClusterState
public import Postgres

/// Whose a database is and how far it has come: what a dump is compared with a backup by.
public struct ProjectionPosition: Equatable, Sendable {
    public let cluster: ClusterIdentity
    public let watermark: Revision

    public init(cluster: ClusterIdentity, watermark: Revision) {
        self.cluster = cluster
        self.watermark = watermark
    }

    /// Nil for a database that no cluster has written to. Changes nothing.
    public static func read(from pool: PostgresPool) async throws(StorageError) -> ProjectionPosition? {
        do throws(PostgresError) {
            let rows = try await pool.query("SELECT cluster_id, generation, revision FROM projection")
            guard let row = rows.first else { return nil }
            return ProjectionPosition(
                cluster: ClusterIdentity(
                    clusterID: try row.decode("cluster_id"), generation: try row.unsigned("generation")),
                watermark: try ProjectionRow.revision(rows))
        } catch {
            if case .undefinedTable = error { return nil }
            throw StorageError(error)
        }
    }
}

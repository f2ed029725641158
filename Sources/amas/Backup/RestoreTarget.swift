import ClusterState
import Logging
import Postgres
import Storage

/// The node and the database that a backup is restored to.
struct RestoreTarget {
    /// The schema of PostgreSQL ends here.
    private static let lastGeneration = UInt16(Int16.max)

    let backup: ClusterState
    let node: NodeConfiguration
    let allowsMissingHistory: Bool

    /// Whether the three belong together. Changes nothing.
    /// - Returns: the generation in which the cluster goes on. The database may have seen a later one than the backup.
    func check() async throws(CommandFailure) -> UInt16 {
        guard backup.clusterID == node.clusterID else {
            throw refusal("the backup is of cluster \(backup.clusterID ?? "none"), and cluster.id is \(node.clusterID)")
        }
        let database = try await withDatabase("PostgreSQL cannot be compared with the backup", ProjectionPosition.read)
        if let other = database?.cluster.clusterID, other != node.clusterID {
            throw refusal("PostgreSQL holds cluster \(other), and the backup is of \(node.clusterID)")
        }
        let watermark = database?.watermark ?? .zero
        guard watermark >= backup.projectedThrough || allowsMissingHistory else {
            throw refusal(
                "PostgreSQL is at revision \(watermark), and the backup needs \(backup.projectedThrough): first restore "
                    + "a dump begun after the backup, or give up what only that has with --allow-missing-history")
        }
        let generation = max(backup.generation, database?.cluster.generation ?? 0)
        guard generation < Self.lastGeneration else { throw refusal("generation \(generation) is the last") }
        return generation + 1
    }

    /// Prints each, for its owner to submit it again.
    func cancelStrandedTasks() async throws(CommandFailure) {
        let failure =
            "empty \(node.dataFolder) and try again, because the tasks that only PostgreSQL knows were not ended"
        try await withDatabase(failure) { (pool) async throws(StorageError) -> Void? in
            try await StrandedTasks.cancel(after: backup, in: pool) {
                Terminal.output("cancelled   \($0.tenant)/\($0.id)")
            }
        }
    }

    /// Nil for a node without PostgreSQL.
    private func withDatabase<Value>(
        _ failure: String, _ work: (PostgresPool) async throws(StorageError) -> Value?
    ) async throws(CommandFailure) -> Value? {
        guard let url = node.postgresOwner ?? node.postgres else { return nil }
        let pool = PostgresPool(
            configuration: try CommandFailure.reporting { try PostgresConfiguration(connectionString: url) },
            connections: 1, logger: Logger(label: "amas.restore") { _ in SwiftLogNoOpLogHandler() })
        do throws(StorageError) {
            let value = try await work(pool)
            await pool.close()
            return value
        } catch {
            await pool.close()
            throw refusal("\(failure): \(error)")
        }
    }

    private func refusal(_ reason: String) -> CommandFailure { CommandFailure(code: .failed, message: reason) }
}

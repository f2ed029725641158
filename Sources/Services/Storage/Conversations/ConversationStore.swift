public import ClusterState
import Postgres
public import Secrets
import SwiftProtobuf

/// The conversations in PostgreSQL (`design/conversations.md`). Its calls throw `StorageError` or `SecretError`.
public struct ConversationStore: Sendable {
    static let readTimeout = Duration.seconds(5)
    static let writeTimeout = Duration.seconds(30)
    private static let markStatement = PostgresStatement("SELECT mark FROM conversation_archive")

    let pool: PostgresPool
    let vault: SecretVault

    /// Uses the connections of the journal.
    public init(beside journal: JournalStore, vault: SecretVault?) {
        pool = journal.pool
        self.vault = vault ?? SecretVault(keyringFile: "")
    }

    /// The mark of the last batch. It waits for a batch that is being written, and fences earlier generations.
    public func mark(in state: ClusterState) async throws(StorageError) -> UInt64 {
        try Self.mark(await change([Self.markStatement], in: state)[0])
    }

    /// Throws `behind` or `ahead` unless PostgreSQL has exactly the state's mark. It is ahead if lost data has returned.
    public func verify(_ state: ClusterState) async throws(StorageError) {
        let mark = try Self.mark(await read([Self.markStatement], in: state)[0])
        guard mark == state.conversationArchive.through else { throw .ahead(Revision(rawValue: mark)) }
    }

    private static func mark(_ rows: PostgresRows) throws(StorageError) -> UInt64 {
        try rows.decoded { row throws(PostgresError) -> UInt64 in try row.unsigned("mark") }.first ?? 0
    }

    /// Runs queries on a database that has every batch that the state knows of.
    func read(
        _ statements: [PostgresStatement], in state: ClusterState, timeout: Duration = readTimeout
    ) async throws(StorageError) -> [PostgresRows] {
        guard let cluster = ClusterIdentity(state) else { throw .notMigrated }
        let results: [PostgresRows]
        do throws(PostgresError) {
            results = try await pool.pipeline(
                [PostgresStatement(ProjectionRow.identity), Self.markStatement] + statements,
                operation: "conversation_read", timeout: timeout)
        } catch {
            throw StorageError(error)
        }
        try ProjectionRow.check(results[0], cluster)
        let mark = try Self.mark(results[1])
        guard mark >= state.conversationArchive.through else { throw .behind(Revision(rawValue: mark)) }
        return Array(results.dropFirst(2))
    }

    /// Runs one transaction under the lock of the projection, which orders it with the deletions of tasks.
    func change(_ statements: [PostgresStatement], in state: ClusterState) async throws(StorageError) -> [PostgresRows]
    {
        guard let cluster = ClusterIdentity(state) else { throw .notMigrated }
        let lock = PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil))
        do throws(PostgresError) {
            let results = try await pool.pipeline(
                [lock] + statements, operation: "conversation_write", timeout: Self.writeTimeout)
            return Array(results.dropFirst())
        } catch {
            throw StorageError(error)
        }
    }
}

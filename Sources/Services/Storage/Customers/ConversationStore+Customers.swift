public import ClusterState
import Postgres
import SwiftProtobuf

/// Finds what PostgreSQL has of a customer, for its erasure.
extension ConversationStore {
    /// - Parameter limit: nil for all.
    public func taskIDs(of customer: Customer, tenant: String, limit: Int?, in state: ClusterState)
        async throws(StorageError) -> [String]
    {
        let statement = PostgresStatement(
            """
            SELECT task_id FROM tasks WHERE tenant = $1 AND execution_metadata ->> 'customer' = $2 COLLATE "default"
                AND execution_metadata ->> 'customer_user' = $3 COLLATE "default"
                AND execution_metadata ->> 'customer_team' = $4 COLLATE "default"
            LIMIT \(limit.map(String.init) ?? "ALL")
            """, [tenant, customer.label, customer.user, customer.team].map { .text($0.storable) })
        return try await read([statement], in: state, timeout: Self.writeTimeout)[0]
            .decoded { row throws(PostgresError) -> String in try row.decode("task_id") }
    }

    /// Also of the conversations that cannot be decrypted.
    public func conversationDigests(of customer: Customer, tenant: String, in state: ClusterState)
        async throws(StorageError) -> [ConversationDigest]
    {
        let statement = PostgresStatement(
            "SELECT name_digest FROM conversations WHERE customer_digest = $1 AND owner_user = $2 AND owner_team = $3",
            [
                .bytea(Customer.digest(ofLabel: customer.label, tenant: tenant)), .text(customer.user.storable),
                .text(customer.team.storable),
            ])
        return try await read([statement], in: state, timeout: Self.writeTimeout)[0]
            .decoded { row throws(PostgresError) -> [UInt8] in try row.decode("name_digest") }
            .compactMap { ConversationDigest(bytes: $0[...]) }
    }

    /// Whether rows or descendants of what this actor has deleted are still queued.
    public func hasQueuedErasures(by actor: String, in state: ClusterState) async throws(StorageError) -> Bool {
        let statement = PostgresStatement(
            """
            SELECT true FROM conversation_erasures WHERE actor = $1
            UNION ALL SELECT true FROM task_erasures WHERE actor = $1 LIMIT 1
            """, [.text(actor)])
        return try await !read([statement], in: state)[0].isEmpty
    }
}

public import ClusterState
import Postgres
import Raft

extension AuditQueries {
    /// Routine traffic and bookkeeping, whose loss brings nothing back. Every other action is listed, so that a new one
    /// needs no entry here.
    private static let unlistedActions = [
        "audit.checkpoint", "auth.login", "backup.create", "integration.trigger", "signing_key.publish",
        "task.create", "tasks.create", "upload.create", "turn.create", "ai_sdk_chat.send", "ag_ui_chat.run",
        "conversation_token.create",
    ]

    /// The records of the changes that a cluster undoes if it continues from an earlier record of the audit chain.
    /// The deletions of conversations that PostgreSQL has applied stand, and are not listed.
    /// - Parameter outcomes: the deletions among them stand too.
    public func undoneChanges(
        afterRecord number: UInt64, generation: UInt16, keeping outcomes: [LaterOutcome], of cluster: ClusterIdentity
    ) async throws(StorageError) -> [String] {
        let stillDeleted = Set(outcomes.filter(\.isDeleted).map { "task/\($0.taskID)" })
        let changes: [String]
        do throws(StorageError) {
            changes = try await lines(
                exceptActions: Self.unlistedActions, afterRecord: number, generation: generation, of: cluster
            ).filter { !stillDeleted.contains(AuditLine.member("resource", of: $0) ?? "") }
        } catch {
            // A cluster of an early machine version has no audit chain.
            guard error == .notMigrated else { throw error }
            return []
        }
        let deletesConversation = { (line: String) in AuditLine.member("action", of: line) == "conversation.delete" }
        guard changes.contains(where: deletesConversation) else { return changes }
        let stored = try await conversationDeletionsStoredThrough(of: cluster)
        return changes.filter { !deletesConversation($0) || AuditLine.revision(of: $0) > stored }
    }

    /// A batch has every deletion up to its mark, unless it is full. A full batch has the oldest ones.
    private func conversationDeletionsStoredThrough(of cluster: ClusterIdentity) async throws(StorageError) -> Revision
    {
        let sql = """
            SELECT CASE WHEN (SELECT count(*) FROM conversations c WHERE c.mark = a.mark) < $1 THEN a.mark
                ELSE (SELECT coalesce(max(incarnation) - 1, 0) FROM conversations WHERE is_deleted) END AS revision
            FROM conversation_archive a
            """
        let rows = try await pool.rows(
            PostgresStatement(sql, [.int8(Int64(ConversationLimits.conversationsPerBatch))]), of: cluster,
            operation: "audit_read", timeout: limits.figuresDeadline)
        let revisions = try rows.decoded { (row) throws(PostgresError) in
            Revision(rawValue: try row.unsigned("revision"))
        }
        return revisions.first ?? .zero
    }
}

public import ClusterState

extension AuditQueries {
    /// Routine traffic and bookkeeping, whose loss brings nothing back. Every other action is listed, so that a new one
    /// needs no entry here.
    private static let unlistedActions = [
        "audit.checkpoint", "auth.login", "backup.create", "integration.trigger", "signing_key.publish",
        "task.create", "tasks.create", "upload.create", "turn.create", "ai_sdk_chat.send", "ag_ui_chat.run",
        "conversation_token.create",
    ]

    /// The records of the changes that a cluster undoes if it continues from an earlier record of the audit chain.
    /// - Parameter outcomes: the deletions among them stand, and are not listed.
    public func undoneChanges(
        afterRecord number: UInt64, generation: UInt16, keeping outcomes: [LaterOutcome], of cluster: ClusterIdentity
    ) async throws(StorageError) -> [String] {
        let stillDeleted = Set(outcomes.filter(\.isDeleted).map { "task/\($0.taskID)" })
        do throws(StorageError) {
            return try await lines(
                exceptActions: Self.unlistedActions, afterRecord: number, generation: generation, of: cluster
            ).filter { !stillDeleted.contains(AuditLine.member("resource", of: $0) ?? "") }
        } catch {
            // A cluster of an early machine version has no audit chain.
            guard error == .notMigrated else { throw error }
            return []
        }
    }
}

public import ClusterState
import Postgres
public import Secrets

/// A task that has resume data in PostgreSQL.
public struct ResumableTask: Sendable {
    public let key: TaskKey
    /// The keys that seal its parts. An empty ID stands for parts that are not encrypted.
    public let keyIDs: [String]
    public let hasCheckpointFiles: Bool
}

/// Lists resume data by key, and seals it again.
extension JournalStore {
    /// Conflicts with the lock that every transaction of the projector takes first.
    private static let projectorLock = "SELECT FROM projection FOR SHARE"
    private static let resumablePage = 500

    /// One page of tasks in the order of their IDs, including those whose resume data has expired but is still stored.
    /// - Returns: the tasks, and the first ID of the next page if there is one.
    public func resumableTasks(
        from firstID: String, tenant: String, in cluster: ClusterIdentity
    ) async throws(StorageError) -> (tasks: [ResumableTask], nextID: String?) {
        let statement = PostgresStatement(
            """
            SELECT p.task_id, string_agg(DISTINCT p.key_id, ',') AS key_ids, EXISTS (
                SELECT FROM files f
                WHERE f.kind = 'checkpoint' AND f.tenant = $1 AND f.name = p.task_id COLLATE "default"
                    AND f.sha256 IS NOT NULL
            ) AS has_files
            FROM task_resumes p WHERE p.tenant = $1 AND p.task_id >= $2
            GROUP BY p.task_id ORDER BY p.task_id LIMIT \(Self.resumablePage + 1)
            """, [.text(tenant.storable), .text(firstID.storable)])
        let tasks = try await pool.rows(statement, of: cluster, operation: "resume_read", timeout: Self.partsTimeout)
            .decoded { row throws(PostgresError) -> ResumableTask? in
                guard let key = TaskKey(tenant: tenant, id: try row.decode("task_id")) else { return nil }
                let keyIDs: String = try row.decode("key_ids")
                return ResumableTask(
                    key: key, keyIDs: keyIDs.split(separator: ",", omittingEmptySubsequences: false).map(String.init),
                    hasCheckpointFiles: try row.decode("has_files"))
            }
            .compactMap(\.self)
        return (Array(tasks.prefix(Self.resumablePage)), tasks.dropFirst(Self.resumablePage).first?.key.id)
    }

    /// The large checkpoints that a task's resume data refers to. Empty if the task has no resume data any more.
    public func largeCheckpoints(
        of task: TaskKey, in cluster: ClusterIdentity, vault: SecretVault
    ) async throws(ResumeError) -> [ValueFile] {
        let encoded: [[UInt8]]
        do throws(ResumeError) {
            encoded = try await resumeParts(of: task, in: cluster, vault: vault)
        } catch {
            guard case .missing = error else { throw error }
            return []
        }
        var files: [ValueFile] = []
        for bytes in encoded {
            guard let part = ResumePart(stored: bytes) else { throw .sealed(.damaged) }
            files += part.checkpoints.map(\.record.details).filter(\.hasFile).map(\.file)
        }
        return files
    }

    /// Seals the parts of a task that another key than `keyID` seals with the vault's first key.
    /// - Returns: whether a part was replaced.
    public func resealParts(
        of task: TaskKey, exceptKey keyID: String, in cluster: ClusterIdentity, vault: SecretVault
    ) async throws(ResumeError) -> Bool {
        let parts = try await sealedParts(of: task, in: cluster)
        var hasReplaced = false
        for (number, part) in parts.enumerated() where part.keyID != keyID {
            let resealed: SealedBytes
            do throws(SecretError) {
                resealed = try await vault.reseal(part, context: Self.context(ofPart: number, of: parts.count, task))
            } catch {
                throw .sealed(error)
            }
            if try await replace(part, with: resealed, number: number, of: parts.count, task) { hasReplaced = true }
        }
        return hasReplaced
    }

    /// Changes nothing if the task's resume data was deleted or replaced since it was read. The row is deleted and
    /// inserted, because a service role has no UPDATE privilege on the table.
    private func replace(
        _ old: SealedBytes, with new: SealedBytes, number: Int, of count: Int, _ task: TaskKey
    ) async throws(ResumeError) -> Bool {
        let statement = PostgresStatement(
            """
            WITH old AS (
                DELETE FROM task_resumes WHERE tenant = $1 AND task_id = $2 AND part = $3 AND data = $4
                    AND (SELECT count(*) FROM task_resumes WHERE tenant = $1 AND task_id = $2) = $5
                RETURNING tenant, task_id, part, expires_at
            )
            INSERT INTO task_resumes SELECT tenant, task_id, part, $6, $7, expires_at FROM old RETURNING part
            """,
            [
                .text(task.tenant.storable), .text(task.id), .int8(Int64(number)), .bytea(old.bytes),
                .int8(Int64(count)), .text(new.keyID), .bytea(new.bytes),
            ])
        do throws(PostgresError) {
            let results = try await pool.pipeline(
                [PostgresStatement(Self.projectorLock), statement], operation: "journal_write",
                timeout: Self.partsTimeout)
            return !results[1].isEmpty
        } catch {
            throw .store(StorageError(error))
        }
    }

    /// Returns once the projector's current transaction, if it has one, has ended.
    public func waitForProjector(of cluster: ClusterIdentity) async throws(StorageError) {
        _ = try await pool.rows(
            PostgresStatement(Self.projectorLock), of: cluster, operation: "journal_write", timeout: Self.partsTimeout)
    }
}

package import ClusterState
package import Storage

extension TaskStore {
    /// Reads a task, and throws `behind` if PostgreSQL may have lost a later run and the row is not marked yet.
    package func currentTask(
        _ key: TaskKey, of cluster: ClusterIdentity, in state: ClusterState
    ) async throws(StorageError) -> StoredTask? {
        let tombstone = state.tombstone(key)
        let rerun = state.forgottenRerun(of: key)
        guard let row = try await task(key, of: cluster) else { return nil }
        guard row.status.isTerminal else { return row }
        if let tombstone, row.revision < tombstone.revision { throw .behind(row.revision) }
        guard row.revision < rerun else { return row }
        // Evidence has the row's revision and the watermark from one snapshot.
        let found = try await evidence(on: [key.id], tenant: key.tenant, archiveOf: nil, of: cluster)
        guard let proof = found.first?.evidence else { return nil }
        guard proof.revision == row.revision.rawValue, proof.readThrough >= rerun.rawValue else {
            throw .behind(row.revision)
        }
        return row
    }
}

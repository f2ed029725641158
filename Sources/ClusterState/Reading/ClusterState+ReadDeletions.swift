import SwiftProtobuf

extension ClusterState {
    /// Nil also for a deletion that is older than the newest `Limits.deletions`.
    public func deletion(_ key: TaskKey) -> DeletionRecord? { tables.deletions[key] }

    public func isDeleted(_ key: TaskKey) -> Bool { tables.deletions.rows[key] != nil }

    public func isDeleted(tenant: String, id: String) -> Bool {
        !tables.deletions.isEmpty && TaskKey(tenant: tenant, id: id).map(isDeleted) == true
    }

    /// Whether an example's task was deleted, on request or by age. Such an example is neither stored nor trained on again.
    public func isDeleted(_ example: ExampleRecord) -> Bool {
        example.recordedWall < tasksExpiredWall || isDeleted(tenant: example.tenant, id: example.taskID)
    }

    /// Retention may have deleted tasks that finished before this wall time, and no others.
    public var tasksExpiredWall: UInt64 { tables.cluster[SingleKey()]?.tasksExpiredWall ?? 0 }

    /// For a task that only PostgreSQL has: a number that rises before its row changes, except by retention. A copy of the
    /// row is current while this number and the generation stay the same. Nil if no copy can be trusted.
    public func archiveVersion(of key: TaskKey) -> UInt64? {
        guard machineVersion >= Self.deletionSince, tables.tasks.rows[key] == nil, !isDeleted(key) else { return nil }
        return tables.buckets[NumberKey(Self.bucket(of: key, count: limits.evictionBuckets))]?.archiveRevision ?? 0
    }

    /// An unfinished task that depends on this one. Walks over all tasks.
    public func unfinishedDependent(of key: TaskKey) -> TaskKey? {
        tables.tasks.rows.first { other, row in
            !row.record.status.isTerminal && other.hasSameTenant(as: key)
                && spec(of: other).dependsOn.contains { Bytes.equal($0, key.id) }
        }?.key
    }
}

import Postgres

/// The outcome of deleting one batch of unused objects.
public struct ObjectDeletions: Sendable {
    /// The objects that are still in the store.
    public fileprivate(set) var failures: [(key: String, reason: String)] = []
    /// False if there was nothing to delete, or if the store may be down.
    public fileprivate(set) var hasProgressed = false
}

extension PostgresFiles {
    private static let deletionBatch = 16
    /// A write that has timed out may still arrive, and must not follow the deletion of its object.
    private static let minimumObjectAge = "interval '10 minutes'"

    /// Deletes one batch of the objects of deleted files.
    ///
    /// `created_at` orders the unused objects. A failure moves it forward, so that the object blocks no other, also
    /// under the next leader.
    public func deleteUnusedObjects() async throws(StorageError) -> ObjectDeletions {
        var outcome = ObjectDeletions()
        guard let store = objectStore() else { return outcome }
        let keys = try await rows(
            """
            SELECT object_key FROM file_objects
            WHERE file_id IS NULL AND created_at < now() - \(Self.minimumObjectAge)
            ORDER BY created_at LIMIT \(Self.deletionBatch)
            """, []
        ).decoded { row throws(PostgresError) -> String in try row.decode("object_key") }
        guard !keys.isEmpty else { return outcome }
        let faults = await Self.delete(keys, from: store)
        let refused = keys.filter { faults[$0]?.isTransient == false }
        // The service role may insert and delete these rows, but not update them.
        _ = try await rows(
            """
            WITH tried AS (DELETE FROM file_objects WHERE object_key = ANY ($1) RETURNING *)
            INSERT INTO file_objects (object_key, start, sha256, created_at)
            SELECT object_key, start, sha256,
                CASE WHEN object_key = ANY ($3) THEN now() ELSE now() - \(Self.minimumObjectAge) END
            FROM tried WHERE object_key = ANY ($2)
            """, [.textArray(keys), .textArray(Array(faults.keys)), .textArray(refused)])
        outcome.failures = faults.map { (key: $0.key, reason: $0.value.description) }
        outcome.hasProgressed = faults.count < keys.count || !refused.isEmpty
        return outcome
    }

    /// Deletes the unused objects whatever their age. Their rows stay without a digest, so that each object is deleted
    /// once more after a late write could have arrived.
    public func deleteRemovedBytes() async throws(StorageError) {
        guard let store = objectStore() else { return }
        while true {
            let keys = try await rows(
                "SELECT object_key FROM file_objects WHERE file_id IS NULL AND sha256 <> '' LIMIT \(Self.deletionBatch)",
                []
            ).decoded { row throws(PostgresError) -> String in try row.decode("object_key") }
            let faults = await Self.delete(keys, from: store)
            _ = try await rows(
                """
                WITH done AS (DELETE FROM file_objects WHERE object_key = ANY ($1) RETURNING *)
                INSERT INTO file_objects (object_key, start, sha256, created_at)
                SELECT object_key, start, '', created_at FROM done WHERE created_at >= now() - \(Self.minimumObjectAge)
                """, [.textArray(keys.filter { faults[$0] == nil })])
            if let fault = faults.values.first { throw .unavailable(reason: fault.description) }
            guard keys.count == Self.deletionBatch else { return }
        }
    }

    private static func delete(_ keys: [String], from store: ObjectStore) async -> [String: ObjectStoreFault] {
        await withTaskGroup(of: (String, ObjectStoreFault?).self) { group in
            for key in keys { group.addTask { (key, await store.delete(key)) } }
            var faults: [String: ObjectStoreFault] = [:]
            for await (key, fault) in group { faults[key] = fault }
            return faults
        }
    }
}

package import Cache
package import ClusterState
package import Storage
import Telemetry

/// Tasks that have left the replicated state, read through the cache (`docs/cache.md`).
package struct ArchivedTasks: Sendable {
    /// What a read needs of a task.
    package struct Entry {
        var completedWall: UInt64
        var ownership: Ownership
        package var entityTag: String
        /// The response body.
        package var json: [UInt8]
    }

    let cache: TieredCache
    let store: any TaskStore
    /// The software version: another one may write the JSON differently.
    let version: String

    /// Nil unless the task is archived as of `state`. The caller then reads it without the cache.
    package func entry(_ key: TaskKey, in state: ClusterState) async throws(StorageError) -> (Entry, TieredCache.Level)?
    {
        guard let name = name(of: key, in: state), let cluster = ClusterIdentity(state) else { return nil }
        let revision = state.revision
        let found = try await cache.value(.task, key: name) {
            [store] () async throws(StorageError) -> TieredCache.Loaded? in
            // A newer row can change again without raising the archive version that this node has seen.
            guard let task = try await store.currentTask(key, of: cluster, in: state), task.status.isTerminal,
                task.revision <= revision
            else { return nil }
            return TieredCache.Loaded(Entry(task).bytes)
        }
        guard let found, let entry = Entry(bytes: found.bytes), entry.completedWall >= state.highestExpiredWall else {
            return nil
        }
        return (entry, found.level)
    }

    /// Frees the entry of a deleted task. No read would find it anyway.
    /// - Parameter state: from before the deletion.
    package func remove(_ key: TaskKey, in state: ClusterState) {
        if let name = name(of: key, in: state) { cache.remove(.task, key: name) }
    }

    /// The same for a task that is deleted already.
    func remove(_ key: TaskKey, cachedAt archiveVersion: UInt64, in state: ClusterState) {
        if let name = name(of: key, at: archiveVersion, in: state) { cache.remove(.task, key: name) }
    }

    private func name(of key: TaskKey, at archiveVersion: UInt64? = nil, in state: ClusterState) -> String? {
        guard let archive = archiveVersion ?? state.archiveVersion(of: key), let cluster = state.clusterID else {
            return nil
        }
        return "\(version) \(Entry.format) \(cluster) \(state.generation) \(archive) \(key.id) \(key.tenant)"
    }
}

extension ArchivedTasks.Entry {
    /// No UTF-8 text contains it.
    private static let separator: UInt8 = 0xFF
    /// Builds of one version with different entries may share a cache.
    fileprivate static let format = 3

    fileprivate init(_ task: StoredTask) {
        completedWall = UInt64(clamping: task.completedAt?.microsecondsSince1970 ?? 0)
        ownership = task.ownership
        entityTag = task.entityTag
        json = task.encoded()
    }

    fileprivate init?(bytes: [UInt8]) {
        let parts = bytes.split(separator: Self.separator, maxSplits: 5, omittingEmptySubsequences: false)
        let texts = parts.dropLast().map { String(decoding: $0, as: UTF8.self) }
        guard texts.count == 5, let wall = UInt64(texts[0]) else { return nil }
        completedWall = wall
        ownership = Ownership(owner: texts[1], team: texts[2], assignee: texts[4])
        entityTag = texts[3]
        json = Array(parts[5])
    }

    fileprivate var bytes: [UInt8] {
        let texts = ["\(completedWall)", ownership.owner, ownership.team, entityTag, ownership.assignee ?? ""]
        return texts.flatMap { Array($0.utf8) + [Self.separator] } + json
    }
}

extension TieredCache.Level {
    /// The value of `X-Amas-Cache`.
    package var headerValue: String { self == .source ? "miss" : rawValue }
}

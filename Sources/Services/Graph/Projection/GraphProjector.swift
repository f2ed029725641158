import Bolt
import Logging
import Storage
import Telemetry

/// Brings the graph one transaction closer to PostgreSQL. It keeps no state, so any leader can continue.
struct GraphProjector {
    /// Tasks come first, so that the nodes with many edges have few left when they are deleted.
    private static let labels = ["Task", "Target", "User", "Agent", "Provider"]

    let client: BoltClient
    let feed: ChangeFeed
    let directory: GraphDirectory
    let metrics: GraphMetrics
    let limits: GraphLimits
    let logger: Logger

    /// - Parameters:
    ///   - cursor: nil, or of this cluster.
    ///   - source: read after the cursor.
    /// - Returns: the new cursor.
    func advance(_ cursor: GraphCursor?, toward source: SourceState, of cluster: ClusterIdentity) async throws
        -> GraphCursor
    {
        guard let cursor, cursor.continues(source, of: cluster) else {
            return try await startBuild(replacing: cursor, source, cluster)
        }
        if cursor.isClearing { return try await clear(cursor) }
        guard !cursor.includes(source.position), let changes = try await feed.changes(after: cursor) else {
            return cursor
        }
        var (next, written) = (cursor, 0)
        next.advance(past: changes)
        try await client.withTransaction(timeout: limits.writeTimeout) { transaction in
            try await GraphCursor.lock(expecting: cursor, in: transaction)
            var writer = BatchWriter(transaction, directory: directory)
            written = try await writer.apply(changes, feed: feed, cluster: cluster)
            try await next.write(in: transaction)
        }
        metrics.projectedTasks.increment(by: written)
        return next
    }

    private func startBuild(replacing old: GraphCursor?, _ source: SourceState, _ cluster: ClusterIdentity) async throws
        -> GraphCursor
    {
        let constraints = (Self.labels + ["AmasCursor"]).map {
            "CREATE CONSTRAINT amas_key_\($0.lowercased()) IF NOT EXISTS FOR (n:\($0)) REQUIRE n.amas_key IS UNIQUE"
        }
        for cypher in constraints + ["CREATE INDEX amas_task_created IF NOT EXISTS FOR (t:Task) ON (t.created_us)"] {
            try await client.run(BoltStatement(cypher), timeout: limits.writeTimeout)
        }
        let cursor = GraphCursor(cluster: cluster, build: .random(in: 1 ... .max), deletion: source.position.deletion)
        try await client.withTransaction(timeout: limits.writeTimeout) { transaction in
            try await GraphCursor.lock(expecting: old, in: transaction)
            try await feed.setBuild(cursor.build, of: cluster)
            try await cursor.write(in: transaction)
        }
        metrics.rebuilds.increment()
        logger.notice("rebuilding the graph", metadata: ["reason": "\(reason(forReplacing: old, source, cluster))"])
        return cursor
    }

    private func reason(forReplacing cursor: GraphCursor?, _ source: SourceState, _ cluster: ClusterIdentity) -> String
    {
        guard let cursor else { return "the graph is empty" }
        if cursor.cluster != cluster { return "the graph belongs to another generation of the cluster" }
        if source.build == nil { return "requested by an administrator, or after a recovery" }
        if cursor.deletion < source.deletionsPrunedThrough { return "deletions were pruned before the graph had them" }
        return "PostgreSQL has lost changes that the graph has"
    }

    private func clear(_ cursor: GraphCursor) async throws -> GraphCursor {
        try await client.withTransaction(timeout: limits.writeTimeout) { transaction in
            try await GraphCursor.lock(expecting: cursor, in: transaction)
            for label in Self.labels {
                let deletion = BoltStatement(
                    "MATCH (n:\(label)) WHERE n.amas_key IS NOT NULL WITH n LIMIT $limit DETACH DELETE n RETURN count(*)",
                    ["limit": BoltValue(limits.batchTasks)])
                if try await transaction.run(deletion) == [[BoltValue(limits.batchTasks)]] { return cursor }
            }
            var cleared = cursor
            cleared.isClearing = false
            try await cleared.write(in: transaction)
            return cleared
        }
    }
}

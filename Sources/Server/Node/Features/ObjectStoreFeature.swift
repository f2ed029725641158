import APISupport
import ClusterState
import Logging
import Orchestration
import Storage

/// Probes the object store on every node, and deletes the objects of deleted files on the leader.
struct ObjectStoreFeature: NodeFeature {
    private static let interval = Duration.seconds(5)

    private let store: ObjectStore?
    private let files: PostgresFiles?
    private let cluster: Cluster
    private let logger: Logger

    init(_ settings: ObjectStoreSettings, on node: NodeParts, api: BaseAPI) throws(CommandFailure) {
        guard node.objects == nil || node.stores != nil else {
            throw CommandFailure(code: .usage, message: "files.s3.endpoint needs postgres.url for the list of files")
        }
        store = node.objects
        files = node.stores?.files
        cluster = node.cluster
        logger = node.logger
    }

    var duties: [LeaderDuty] {
        guard store != nil, let files else { return [] }
        return [
            LeaderDuty(name: "delete unused objects", wakesOn: LeaderDuty.timeOnly, timing: .paced(by: Self.interval)) {
                _ in
                let deleted = try await files.deleteUnusedObjects()
                return .sleep(deleted > 0 ? .milliseconds(1) : Self.interval)
            }
        ]
    }

    var services: [BackgroundService] {
        guard let store else { return [] }
        return [BackgroundService { await monitor(store) }]
    }

    /// The component is never down, because tasks without files still run.
    var health: [ComponentHealth] {
        guard let store else { return [] }
        if let failure = store.failure {
            return [ComponentHealth(name: "object_store", status: .degraded, detail: failure.description)]
        }
        var detail: String?
        if cluster.state.machineVersion < ClusterState.objectStoreSince {
            detail = "files go to PostgreSQL until state machine version \(ClusterState.objectStoreSince) is active"
        } else if !store.settings.writes {
            detail = "new files go to PostgreSQL, because files.s3.write is false"
        }
        return [ComponentHealth(name: "object_store", status: .ok, detail: detail)]
    }

    /// Stores charge more for writes, so a probe writes only at the start and after a failure.
    private func monitor(_ store: ObjectStore) async {
        var logged: StorageError?
        try? await store.checkAllOperations()
        while !Task.isCancelled {
            let failure = store.failure
            if let failure, failure != logged {
                logger.warning("the object store is unavailable", metadata: ["reason": "\(failure)"])
            } else if failure == nil, logged != nil {
                logger.info("the object store is available again")
            }
            logged = failure
            if failure == nil { try? await store.checkReading() } else { try? await store.checkAllOperations() }
            try? await Task.sleep(for: Self.interval)
        }
    }
}

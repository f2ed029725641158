import APISupport
import ClusterState
import Logging
import Orchestration
import Storage
import Telemetry

/// Probes the object store on every node, and deletes the objects of deleted files on the leader.
struct ObjectStoreFeature: NodeFeature {
    private static let interval = Duration.seconds(5)
    /// Stores charge more for writes, so most probes of a healthy store only read.
    private static let writeProbeInterval = Duration.seconds(300)

    private let store: ObjectStore?
    private let files: PostgresFiles?
    private let cluster: Cluster
    private let failedDeletions: Counter
    private let logger: Logger

    init(_ settings: ObjectStoreSettings, on node: NodeParts, api: BaseAPI) throws(CommandFailure) {
        guard node.objects == nil || node.stores != nil else {
            throw CommandFailure(code: .usage, message: "files.s3.endpoint needs postgres.url for the list of files")
        }
        store = node.objects
        files = node.stores?.files
        cluster = node.cluster
        failedDeletions = node.registry.counter(
            "amas_object_store_failed_deletions_total",
            help: "Deletions of unused objects that failed on this node, as the leader. They are repeated later.")
        logger = node.logger
    }

    var duties: [LeaderDuty] {
        guard store != nil, let files else { return [] }
        return [
            LeaderDuty(name: "delete unused objects", wakesOn: LeaderDuty.timeOnly, timing: .paced(by: Self.interval)) {
                _ in
                let outcome = try await files.deleteUnusedObjects()
                failedDeletions.increment(by: outcome.failures.count)
                for (key, reason) in outcome.failures {
                    logger.warning("cannot delete an object", metadata: ["object": "\(key)", "reason": "\(reason)"])
                }
                return .sleep(outcome.hasProgressed ? .milliseconds(1) : Self.interval)
            }
        ]
    }

    var services: [BackgroundService] {
        guard let store else { return [] }
        return [BackgroundService { await monitor(store) }, BackgroundService { await renewCredentials(of: store) }]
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

    private func renewCredentials(of store: ObjectStore) async {
        guard let path = store.settings.credentialsFile else { return }
        var wasUsable = true
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let isUsable = await store.rereadCredentials()
            if wasUsable, !isUsable {
                logger.warning(
                    "files.s3.credentials_file is unreadable or invalid; using the last credentials",
                    metadata: ["file": "\(path)"])
            }
            wasUsable = isUsable
        }
    }

    private func monitor(_ store: ObjectStore) async {
        var logged: StorageError?
        var nextWrite = ContinuousClock.now
        while !Task.isCancelled {
            let failure = store.failure
            if let failure, failure != logged {
                logger.warning("the object store is unavailable", metadata: ["reason": "\(failure)"])
            } else if failure == nil, logged != nil {
                logger.info("the object store is available again")
            }
            logged = failure
            if failure == nil, ContinuousClock.now < nextWrite {
                try? await store.checkReading()
            } else {
                try? await store.checkAllOperations()
                nextWrite = .now + Self.writeProbeInterval
            }
            try? await Task.sleep(for: Self.interval)
        }
    }
}

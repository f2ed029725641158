import ClusterState
import Integrations
import JSON
import Logging
public import Orchestration
import RaftServer
public import Storage
import SwiftProtobuf

/// On the leader, copies integrations and deliveries to PostgreSQL.
public struct IntegrationProjector: Sendable {
    private static let interval = Duration.seconds(1)
    /// Even without changes, because PostgreSQL may have gone back in time.
    private static let checkInterval = Duration.seconds(30)
    private static let batch: Int = 500

    private let cluster: Cluster
    private let tables: IntegrationTables
    private let logger: Logger

    public init(_ automation: Automation, cluster: Cluster, tables: IntegrationTables) {
        (self.cluster, self.tables, logger) = (cluster, tables, automation.logger)
    }

    /// Until it is cancelled.
    public func run() async {
        var (written, nextCheck) = ([UInt64](), ContinuousClock.now)
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let state = cluster.state
            guard cluster.status?.isLeader == true, cluster.hasRecovered, let identity = ClusterIdentity(state) else {
                continue
            }
            let deliveries = state.documents(.delivery).lazy.map(\.record.revision).max()
            let newest = state.documents(.integration).map(\.record.revision) + (deliveries.map { [$0] } ?? [])
            guard newest != written || nextCheck <= .now && state.machineVersion >= ClusterState.documentsSince else {
                continue
            }
            do throws(StorageError) {
                if try await write(state, identity) { (written, nextCheck) = (newest, .now + Self.checkInterval) }
            } catch {
                // The task projection reports an outage.
                logger.debug("cannot write deliveries to PostgreSQL", metadata: ["error": "\(error)"])
            }
        }
    }

    /// The newest row is the cursor.
    /// - Returns: whether PostgreSQL has caught up with the state.
    private func write(_ state: ClusterState, _ identity: ClusterIdentity) async throws(StorageError) -> Bool {
        let confirmed = Revision(generation: state.generation, index: cluster.confirmedIndex).rawValue
        let integrations = Array(state.documents(.integration))
        guard let cursor = try await tables.newestDelivery(of: identity),
            integrations.allSatisfy({ $0.record.revision <= confirmed })
        else { return false }
        let rows = integrations.compactMap { document in
            document.decoded(Integration.self)?.json(in: state, publicURL: "", now: 0).row(document)
        }
        try await tables.replaceIntegrations(with: JSONValue.array(rows).written(), asOf: state.revision, of: identity)
        let pending = state.documents(.delivery).filter { $0.record.revision > cursor }.sorted {
            $0.record.revision < $1.record.revision
        }
        // One entry changes at most one delivery, so a batch may end anywhere.
        var rest = pending.prefix { $0.record.revision <= confirmed }
        let isComplete = rest.count == pending.count
        while !rest.isEmpty, !Task.isCancelled {
            var (rows, tasks, bytes) = ([JSONValue](), [TaskKey](), 0)
            while rows.count < Self.batch, bytes < 4 << 20, let document = rest.popFirst() {
                bytes += document.record.body.count
                if let delivery = document.decoded(Delivery.self) {
                    rows.append(delivery.json(due: 0, isFull: true).row(document))
                    if let task = delivery.taskID.flatMap({ TaskKey(tenant: tenant, id: $0) }) { tasks.append(task) }
                }
            }
            try await tables.writeDeliveries(JSONValue.array(rows).written(), about: tasks, in: state)
        }
        return isComplete
    }
}

extension JSONValue {
    /// PostgreSQL stores no U+0000.
    fileprivate func row(_ document: StoredDocument) -> JSONValue {
        appending(["tenant": .string(tenant), "revision": .integer(Int64(clamping: document.record.revision))])
            .mappingStrings { $0.utf8.contains(0) ? $0.replacing("\0", with: "\u{FFFD}") : $0 }
    }
}

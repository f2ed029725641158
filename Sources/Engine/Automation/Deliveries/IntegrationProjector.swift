public import ClusterState
import Integrations
import JSON
public import Orchestration
public import Storage
import SwiftProtobuf

/// Copies integrations and deliveries to PostgreSQL.
public struct IntegrationProjector: Mirror {
    private static let batch: Int = 500

    public let subject = "deliveries"
    public let interval = Duration.seconds(1)
    public let checkInterval = Duration.seconds(30)
    private let tables: IntegrationTables

    public init(tables: IntegrationTables) { self.tables = tables }

    public func changeKey(of state: ClusterState) -> UInt64 { state.documentChangeCount }

    /// The revisions of the integrations and of the newest delivery.
    public func content(of state: ClusterState) -> [UInt64]? {
        guard state.machineVersion >= ClusterState.documentsSince else { return nil }
        let deliveries = state.documents(.delivery).lazy.map(\.record.revision).max()
        return state.documents(.integration).map(\.record.revision) + (deliveries.map { [$0] } ?? [])
    }

    /// The newest row is the cursor.
    public func write(
        _: [UInt64], of state: ClusterState, as identity: ClusterIdentity
    ) async throws(StorageError) -> Bool {
        guard let cursor = try await tables.newestDelivery(of: identity) else { return false }
        let integrations = Array(state.documents(.integration))
        let rows = integrations.compactMap { document in
            document.decoded(Integration.self)?.json(in: state, publicURL: "", now: 0).row(document)
        }
        try await tables.replaceIntegrations(with: JSONValue.array(rows).written(), asOf: state.revision, of: identity)
        let pending = state.documents(.delivery).filter { $0.record.revision > cursor }.sorted {
            $0.record.revision < $1.record.revision
        }
        // One entry changes at most one delivery, so a batch may end anywhere.
        var rest = pending[...]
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
        return rest.isEmpty
    }
}

extension JSONValue {
    fileprivate func row(_ document: StoredDocument) -> JSONValue {
        appending(["tenant": .string(tenant), "revision": .integer(Int64(clamping: document.record.revision))])
            .mappingStrings { $0.storable }
    }
}

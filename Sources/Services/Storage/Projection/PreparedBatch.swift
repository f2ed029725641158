import ClusterState
import Postgres

/// The statements of one transaction. They can be built while PostgreSQL runs the previous one.
public struct PreparedBatch: Sendable {
    let cluster: ClusterIdentity?
    let generation: UInt16
    let plan: BatchPlan
    let parts: [[PostgresStatement]]
    public let history: HistoryBatch?

    /// How many of the given items it covers.
    public var itemCount: Int { plan.itemCount }
}

/// The condition of Neo4j, as this node last saw it.
public struct GraphStatus: Sendable, Equatable {
    public enum State: String, Sendable, CaseIterable {
        case disabled, connecting, current, behind, rebuilding, unavailable
        /// The graph belongs to another cluster.
        case refused
    }

    public var state: State
    public var detail: String?
    /// The age of the oldest change that this node has seen in PostgreSQL and not yet in the graph.
    public var lagSeconds = 0.0

    public static let disabled = GraphStatus(state: .disabled)
}

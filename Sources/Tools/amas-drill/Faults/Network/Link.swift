/// One direction between two nodes.
struct Link: Hashable, Sendable {
    /// Which links of the targets are meant.
    enum Shape: String, CaseIterable {
        /// All between them and the others.
        case isolate
        /// They can send, and hear nothing.
        case inbound
        /// They hear, and cannot send.
        case outbound
        /// Those to and from one of the others; the rest is a bridge.
        case partial
    }

    var from: Node
    var to: Node

    static func links(_ shape: Shape, between targets: [Node], and others: [Node]) -> Set<Link> {
        switch shape {
        case .outbound: Set(targets.flatMap { from in others.filter { $0 != from }.map { Link(from: from, to: $0) } })
        case .inbound: links(.outbound, between: others, and: targets)
        case .isolate:
            links(.outbound, between: targets, and: others).union(links(.inbound, between: targets, and: others))
        case .partial: links(.isolate, between: targets, and: Array(others.prefix(1)))
        }
    }

    /// What must be cut so that each node reaches a majority, and no two the same: Jepsen's majorities ring.
    static func outsideRing(of nodes: [Node]) -> Set<Link> {
        let reach = (nodes.count + 1) / 4
        return Set(
            nodes.indices.flatMap { place in
                stride(from: reach + 1, to: nodes.count - reach, by: 1).map {
                    Link(from: nodes[place], to: nodes[(place + $0) % nodes.count])
                }
            })
    }
}

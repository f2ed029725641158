/// Whom a fault hits; decided when its turn comes.
enum Targets: String, CaseIterable {
    case leader, follower
    /// Any node.
    case one
    /// As many as may fail, the leader among them.
    case minority
    /// One more than may fail, the leader not among them.
    case majority
    case all
    /// All of them, one after the other.
    case each

    /// How many of so many nodes are hit at one time.
    func count(of nodes: Int) -> Int {
        switch self {
        case .leader, .follower, .one, .each: 1
        case .minority: (nodes - 1) / 2
        case .majority: nodes / 2 + 1
        case .all: nodes
        }
    }

    /// The nodes of each injection: one group, unless it is `each`.
    func groups(of nodes: [Node], leader: Node, using random: inout some RandomNumberGenerator) -> [[Node]] {
        let followers = nodes.filter { $0 != leader }.shuffled(using: &random)
        let count = count(of: nodes.count)
        return switch self {
        case .leader, .minority, .all: [Array(([leader] + followers).prefix(count))]
        case .follower, .majority: [Array(followers.prefix(count))]
        case .one: [Array(nodes.shuffled(using: &random).prefix(count))]
        case .each: nodes.map { [$0] }
        }
    }
}

/// A member of a cluster, named as the scripts of `cluster/` name it.
struct Node: Hashable, Sendable, CustomStringConvertible {
    /// Those for which the balancer has a place.
    static let possible = (1...9).map(Node.init)

    var number: Int

    var description: String { "node\(number)" }
}

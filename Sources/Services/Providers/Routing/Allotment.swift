/// Divides a limit that holds for the whole cluster among its nodes. Every node computes the same from what all have told of
/// themselves, so nobody need be asked.
enum Allotment {
    /// Who wants something gets it in turn, one each; what nobody wants is divided as well, so that a node may begin at once.
    ///
    /// - Parameters:
    ///   - limit: 0 or more.
    ///   - wanted: by node, in the same order on every node.
    ///   - turn: counts on with time. Where there is less than one for each, it decides who begins.
    /// - Returns: a share for each node; their sum is the limit. Empty without nodes.
    static func shares(of limit: Int, wanted: [Int], turn: Int) -> [Int] {
        guard !wanted.isEmpty else { return [] }
        let order = wanted.indices.map { ($0 + turn) % wanted.count }
        var shares = [Int](repeating: 0, count: wanted.count)
        var rest = limit
        while rest > 0 {
            let unsatisfied = order.filter { shares[$0] < wanted[$0] }
            guard !unsatisfied.isEmpty else { break }
            let each = max(1, rest / unsatisfied.count)
            for node in unsatisfied where rest > 0 {
                let more = min(each, wanted[node] - shares[node], rest)
                shares[node] += more
                rest -= more
            }
        }
        for (place, node) in order.enumerated() {
            shares[node] += rest / wanted.count + (place < rest % wanted.count ? 1 : 0)
        }
        return shares
    }
}

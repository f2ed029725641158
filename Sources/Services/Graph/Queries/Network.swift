/// An undirected weighted graph. Its algorithms are deterministic.
struct Network {
    struct Link {
        let node: Int
        let weight: Int64
    }

    private static let damping = 0.85
    private static let maximumRounds = 100

    /// For each node. Every link appears at both of its ends.
    let links: [[Link]]

    private var degrees: [Double] { links.map { $0.reduce(0) { $0 + Double($1.weight) } } }

    /// Weighted PageRank; the values sum to 1. A node without links distributes its rank evenly.
    func pageRanks() -> [Double] {
        let (count, degrees) = (Double(links.count), degrees)
        var ranks = links.map { _ in 1 / count }
        for _ in 0..<Self.maximumRounds {
            let isolated = zip(ranks, degrees).reduce(0) { $0 + ($1.1 == 0 ? $1.0 : 0) }
            let next = links.map { links in
                let received = links.reduce(0) { $0 + ranks[$1.node] * Double($1.weight) / degrees[$1.node] }
                return (1 - Self.damping) / count + Self.damping * (received + isolated / count)
            }
            let change = zip(ranks, next).reduce(0) { $0 + abs($1.0 - $1.1) }
            ranks = next
            if change < 1e-9 { break }
        }
        return ranks
    }

    /// Each node's community by the Louvain method, numbered from 0 in order of appearance.
    func communities() -> [Int] {
        let assignment = moveNodes()
        guard let last = assignment.max(), last + 1 < links.count else { return assignment }
        var weights = [[Int: Int64]](repeating: [:], count: last + 1)
        for (node, links) in links.enumerated() {
            for link in links { weights[assignment[node]][assignment[link.node], default: 0] += link.weight }
        }
        let merged = Network(links: weights.map { $0.map { Link(node: $0.key, weight: $0.value) } }).communities()
        return assignment.map { merged[$0] }
    }

    /// Moves each node to the neighbouring community that raises modularity the most, until none does.
    private func moveNodes() -> [Int] {
        let degrees = degrees
        let total = degrees.reduce(0, +)
        var (community, volumes) = (Array(links.indices), degrees)
        for _ in 0..<Self.maximumRounds {
            let before = community
            for node in links.indices {
                var weights: [Int: Double] = [:]
                for link in links[node] where link.node != node {
                    weights[community[link.node], default: 0] += Double(link.weight)
                }
                volumes[community[node]] -= degrees[node]
                func gain(_ other: Int) -> Double { (weights[other] ?? 0) * total - volumes[other] * degrees[node] }
                for other in weights.keys.sorted() where gain(other) > gain(community[node]) { community[node] = other }
                volumes[community[node]] += degrees[node]
            }
            if community == before { break }
        }
        var numbers: [Int: Int] = [:]
        for label in community where numbers[label] == nil { numbers[label] = numbers.count }
        return community.compactMap { numbers[$0] }
    }
}

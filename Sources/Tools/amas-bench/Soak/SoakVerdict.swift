/// Whether nodes hold the more memory the more tasks they have run.
struct SoakVerdict: Encodable {
    /// What the cluster and its nodes held at a moment.
    struct Sample: Sendable {
        /// That had ended.
        var tasks: Int
        /// In the order of the nodes.
        var megabytes: [Double]
    }

    struct Growth: Encodable {
        let slope: Double
        let error: Double
        let verdict: String
    }

    let unit = "MB/100000 tasks"
    let verdict: String
    /// By the name of the node.
    let growth: [String: Growth]

    /// What an allocator may take in one more step, when all that a node keeps has come to its bounds.
    private static let toleratedMegabytes = 8.0

    /// - Parameter samples: those after the warm-up.
    init(_ samples: ArraySlice<Sample>, of nodes: [String]) {
        var growth: [String: Growth] = [:]
        for (place, node) in nodes.enumerated() {
            let trend = Trend(
                through: samples.map { Trend.Point(x: Double($0.tasks) / 100_000, y: $0.megabytes[place]) })
            growth[node] = Growth(
                slope: Figure.rounded(trend.slope), error: Figure.rounded(trend.error),
                verdict: trend.surelyRisenBy > Self.toleratedMegabytes ? Self.grows : Self.flat)
        }
        self.growth = growth
        verdict = growth.values.contains { $0.verdict == Self.grows } ? Self.grows : Self.flat
    }

    private static let flat = "flat"
    private static let grows = "grows"

    var isFlat: Bool { verdict == Self.flat }

    /// For people.
    var lines: [String] {
        growth.sorted { $0.key < $1.key }.map { node, growth in
            "\(node): \(growth.slope) ± \(growth.error) MB for every 100,000 tasks: \(growth.verdict)"
        }
    }
}

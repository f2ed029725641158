/// What the order of the providers shall favour.
public enum RoutingStrategy: String, Sendable, Hashable, CaseIterable, Codable {
    /// Tier by tier, as configured.
    case qualityFirst = "quality_first"
    /// Whoever answers soonest, as measured. One that was never measured is asked first, so that it is.
    case speedFirst = "speed_first"
    /// Whoever takes least for this request.
    case costOptimized = "cost_optimized"
    /// The best sum of the three places.
    case balanced
}

/// What a strategy looks at, of one provider and one request.
struct RoutingMeasure: Sendable, Hashable {
    /// Tier and place in the configuration.
    var rank: Int
    /// Median time of an answer, longer by the tries that fail; nil while nothing was measured.
    var expectedTime: Duration?
    /// Of this request, at the configured prices.
    var cost: MicroUSD
}

extension RoutingStrategy {
    /// Positions in `measures`, the first to be asked first. Equal ones stay as configured.
    func order(_ measures: [RoutingMeasure]) -> [Int] {
        let byRank = Self.sorted(measures) { $0.rank < $1.rank }
        switch self {
        case .qualityFirst: return byRank
        case .speedFirst: return Self.bySpeed(measures)
        case .costOptimized: return Self.sorted(measures) { ($0.cost, $0.rank) < ($1.cost, $1.rank) }
        case .balanced:
            let orders = [
                byRank, Self.bySpeed(measures), Self.sorted(measures) { ($0.cost, $0.rank) < ($1.cost, $1.rank) },
            ]
            var places = [Int](repeating: 0, count: measures.count)
            for order in orders { for (place, position) in order.enumerated() { places[position] += place } }
            return measures.indices.sorted { (places[$0], measures[$0].rank) < (places[$1], measures[$1].rank) }
        }
    }

    private static func bySpeed(_ measures: [RoutingMeasure]) -> [Int] {
        sorted(measures) { ($0.expectedTime ?? .zero, $0.rank) < ($1.expectedTime ?? .zero, $1.rank) }
    }

    private static func sorted(
        _ measures: [RoutingMeasure], by precedes: (RoutingMeasure, RoutingMeasure) -> Bool
    ) -> [Int] {
        measures.indices.sorted { precedes(measures[$0], measures[$1]) }
    }
}

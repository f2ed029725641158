/// Which attributes the series of a rollup have. A report reads the fewest rows that have all attributes it needs.
enum UsageSummary: Int64, CaseIterable {
    case models = 2
    case callers = 1
    case full = 0

    /// Shorter spans have only full rollups.
    static let shortestSpan = UsageSpan.sixHours
    /// All other statuses are failures.
    static let regularStatuses = ["completed", "cached", "cancelled"]

    init(for query: UsageQuery, by grouping: UsageGrouping) {
        var needed = Set(query.filters.map(\.attribute))
        if case .attribute(let attribute) = grouping { needed.insert(attribute) }
        if query.scope != nil || !query.hiddenUsers.isEmpty { needed.formUnion([.user, .team]) }
        self = Self.allCases.first { needed.isSubset(of: $0.attributes) } ?? .full
    }

    private var attributes: [UsageAttribute] {
        switch self {
        case .models: [.model, .provider, .agent, .status, .version]
        case .callers: [.user, .key, .team, .tag]
        case .full: UsageAttribute.allCases
        }
    }

    func reduce(_ series: UsageSeries) -> UsageSeries {
        var reduced = series
        switch self {
        case .models:
            reduced.user = ""
            reduced.key = ""
            reduced.team = ""
            reduced.tags = []
        case .callers:
            reduced.model = ""
            reduced.provider = ""
            reduced.agent = ""
            reduced.version = ""
            reduced.status = Self.regularStatuses.contains(series.status) ? "completed" : "failed"
        case .full: break
        }
        return reduced
    }
}

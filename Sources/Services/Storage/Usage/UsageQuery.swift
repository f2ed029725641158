public import ClusterState
public import Telemetry

/// An attribute by which calls are selected and grouped.
public enum UsageAttribute: String, Sendable, CaseIterable {
    case user, key, team, model, provider, agent, tag, status, version
}

public enum UsageGrouping: Sendable, Equatable {
    public enum Period: String, Sendable, CaseIterable {
        case minute, hour, day
    }

    case attribute(UsageAttribute)
    case period(Period)

    public static let all = UsageAttribute.allCases.map(attribute) + Period.allCases.map(period)

    public var name: String {
        switch self {
        case .attribute(let attribute): attribute.rawValue
        case .period(let period): period.rawValue
        }
    }
}

/// Selects calls of the usage ledger.
public struct UsageQuery: Sendable {
    /// A time in the year 2189, at which buckets of all spans start.
    private static let endOfTime = UsageSpan.eightDays.microseconds * 10_000

    public let tenant: String
    public var from: WallTime?
    /// Exclusive.
    public var to: WallTime?
    public var filters: [(attribute: UsageAttribute, value: String)] = []
    /// Only the calls of this user and of these teams; nil for all.
    public var scope: TeamScope?
    /// The keyed digest of a customer, or its start, which is that of the label.
    public var customer: String?
    public var hiddenUsers: [String] = []

    public init(tenant: String) { self.tenant = tenant }

    /// In microseconds since 1970.
    var range: Range<Int64> {
        let start = from.map(Self.clamped) ?? 0
        return start..<max(start, to.map(Self.clamped) ?? Self.endOfTime)
    }

    static func clamped(_ time: WallTime) -> Int64 { min(max(0, time.microsecondsSince1970), endOfTime) }
}

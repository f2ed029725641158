/// The limits of one API key or team.
public struct Quota: Sendable, Equatable {
    public enum Holder: Sendable, Hashable, CustomStringConvertible {
        case key(String)
        case team(String)

        /// Its name in the replicated state.
        public var id: String {
            switch self {
            case .key(let id): "key/\(id)"
            case .team(let name): "team/\(name)"
            }
        }

        public init?(id: String) {
            let parts = id.split(separator: "/", maxSplits: 1).map(String.init)
            guard parts.count == 2, ["key", "team"].contains(parts[0]) else { return nil }
            self = parts[0] == "key" ? .key(parts[1]) : .team(parts[1])
        }

        public var description: String {
            switch self {
            case .key(let id): "the API key \(id)"
            case .team(let name): "the team \(name)"
            }
        }
    }

    /// What the log has counted for a holder.
    public struct Used: Sendable {
        /// The number of the calendar month that `thisMonth` and `tokens` belong to.
        public var month = 0
        public var today = MicroUSD.zero
        public var thisMonth = MicroUSD.zero
        public var tokens = 0

        public init() {}
    }

    /// Holders' spending is reported under a tenant with this suffix, so that the cluster's total counts it once.
    public static let tenantSuffix = ".quotas"

    public let holder: Holder
    public var limits = UsageLimits()
    /// The IDs of the keys that this key has replaced.
    public var predecessors: [String] = []
    /// The revision of its document; 0 if it is not stored.
    public var revision: UInt64 = 0

    public init(of holder: Holder) { self.holder = holder }

    /// The holders whose usage counts against the limits.
    public var counted: [Holder] { [holder] + predecessors.map(Holder.key) }
}

/// Why a quota does not admit a call.
public enum QuotaRefusal: Sendable, Hashable {
    case budget(String)
    case model(String)
    case throttled(String, retryAfter: Duration)

    public var message: String {
        switch self {
        case .budget(let text), .model(let text), .throttled(let text, _): text
        }
    }
}

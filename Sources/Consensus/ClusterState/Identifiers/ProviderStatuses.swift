/// Whether a provider may be called. The raw values are those of the schema and never change.
public enum BreakerState: UInt8, CaseIterable, Sendable {
    case closed = 1
    /// Nobody calls it until its wait is over.
    case open = 2
    /// One node at a time calls it, to see.
    case halfOpen = 3

    /// The spelling of the HTTP contract.
    public var name: String {
        switch self {
        case .closed: "closed"
        case .open: "open"
        case .halfOpen: "half_open"
        }
    }
}

/// Why a breaker is in its state.
public enum BreakerCause: UInt8, CaseIterable, Sendable {
    case consecutiveFailures = 1
    case errorRate = 2
    case probeFailed = 3
    case `operator` = 4
    case probesSucceeded = 5
    /// It was open for as long as it had to.
    case waited = 6

    public var name: String {
        switch self {
        case .consecutiveFailures: "consecutive_failures"
        case .errorRate: "error_rate"
        case .probeFailed: "probe_failed"
        case .operator: "operator"
        case .probesSucceeded: "probes_succeeded"
        case .waited: "waited"
        }
    }
}

/// Why a provider takes no calls with a key.
public enum KeyProblem: UInt8, CaseIterable, Sendable {
    /// 401
    case rejected = 1
    /// No credit or quota is left: 402, or a 429 that says so.
    case exhausted = 2
    /// 403
    case forbidden = 3

    public var name: String {
        switch self {
        case .rejected: "rejected"
        case .exhausted: "exhausted"
        case .forbidden: "forbidden"
        }
    }
}

/// A day by the wall clock, counted from 1970 in UTC: what daily limits are about.
public struct WallDay: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// - Parameter wallMicroseconds: since 1970.
    public init(containing wallMicroseconds: UInt64) {
        rawValue = wallMicroseconds / (24 * 60 * 60 * 1_000_000)
    }

    public static func < (left: WallDay, right: WallDay) -> Bool { left.rawValue < right.rawValue }
}

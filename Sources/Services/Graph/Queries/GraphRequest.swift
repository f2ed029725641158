public import ClusterState
public import Telemetry

/// Everything that a response depends on, apart from the stored tasks.
public struct GraphRequest: Sendable {
    public enum Value: Sendable {
        case text(String)
        case integer(Int)
        case time(WallTime)
    }

    static let defaultDays: Int64 = 30

    public let query: GraphQuery
    public let tenant: String
    /// Their tasks are treated as if they did not exist.
    public var hiddenCreators: [String] = []
    /// Nil for the tasks of all teams.
    public var scope: TeamScope?
    /// The time range with its defaults filled in.
    public let window: (from: WallTime, to: WallTime)
    private let values: [GraphParameter: Value]

    /// - Parameter values: each valid for its parameter's `kind`.
    public init(_ query: GraphQuery, _ values: [GraphParameter: Value], tenant: String, now: WallTime) {
        func time(_ parameter: GraphParameter, default microseconds: Int64) -> WallTime {
            if case .time(let time) = values[parameter] { time } else { WallTime(microsecondsSince1970: microseconds) }
        }
        let minute: Int64 = 60_000_000
        let to = time(.to, default: (now.microsecondsSince1970 / minute + 1) * minute)
        // RFC 3339 cannot express a default before the year 0.
        let start = max(to.microsecondsSince1970 - Self.defaultDays * 1_440 * minute, min(0, to.microsecondsSince1970))
        (self.query, self.values, self.tenant, window) = (query, values, tenant, (time(.from, default: start), to))
    }

    /// Equal only for requests that have the same response.
    public var identity: String {
        let given = GraphParameter.allCases.map { parameter -> String? in
            switch values[parameter] {
            case .text(let text): text
            case .integer(let number): "\(number)"
            case .time, nil: nil
            }
        }
        let times = usesWindow ? [window.from, window.to].map(\.microsecondsSince1970) : []
        return
            "\([query.rawValue, tenant]) \(given) \(times) \(hiddenCreators) \(scope.map { [$0.user] + $0.teams } ?? [])"
    }

    /// Whether the result depends on `window`.
    public var usesWindow: Bool { query.parameters.contains(.from) && (query != .shortestPath || text(.via) == "all") }

    /// The value or the default; empty without either.
    func text(_ parameter: GraphParameter) -> String {
        if case .text(let text) = values[parameter] { return text }
        return if case .word(let words) = parameter.kind { words[0] } else { "" }
    }

    func integer(_ parameter: GraphParameter) -> Int {
        if case .integer(let number) = values[parameter] { return number }
        guard case .integer(_, let number) = parameter.kind else { preconditionFailure("\(parameter) is no integer") }
        return number
    }
}

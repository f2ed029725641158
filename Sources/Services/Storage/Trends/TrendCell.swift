public import ClusterState
import Postgres
public import Telemetry

/// What the runs of an agent can be split by.
public enum TrendDimension: String, CaseIterable, Sendable {
    case version, model, prompt

    public init(_ code: AgentChangeCode) {
        switch code {
        case .version, .UNRECOGNIZED: self = .version
        case .model: self = .model
        case .prompt: self = .prompt
        }
    }
}

/// The sums of an agent's runs, or of one of their scores, for one bucket of time, version, model and prompt.
public struct TrendCell: Sendable {
    let agent: String
    public let start: WallTime
    private let version: String
    private let model: String
    private let prompt: String
    /// Empty for runs.
    let score: String
    let samples: Int64
    let failures: Int64
    /// In millionths: the scores, or the dollars of the completed runs.
    let values: Moments
    private(set) var tokens = 0.0
    private(set) var costMicroUSD = 0.0
    private(set) var durations: String?

    public subscript(dimension: TrendDimension) -> String {
        switch dimension {
        case .version: version
        case .model: model
        case .prompt: prompt
        }
    }

    /// - Parameter hasDetails: whether to read tokens, total cost and durations.
    static func columns(hasDetails: Bool) -> String {
        "agent, start, version, model, prompt, score, samples, failures, value::float8, squares::float8"
            + (hasDetails ? ", tokens::float8, cost_micro_usd::float8, durations" : "")
    }

    /// Reads `columns` by position, because a query returns thousands of rows.
    init(_ row: PostgresRow, hasDetails: Bool) throws(PostgresError) {
        agent = try row.decode(at: 0)
        let time: PostgresTimestamp = try row.decode(at: 1)
        start = WallTime(microsecondsSince1970: time.microsecondsSinceUnixEpoch)
        version = try row.decode(at: 2)
        model = try row.decode(at: 3)
        prompt = try row.decode(at: 4)
        score = try row.decode(at: 5)
        samples = try row.decode(at: 6)
        failures = try row.decode(at: 7)
        values = Moments(count: Double(samples - failures), sum: try row.decode(at: 8), squares: try row.decode(at: 9))
        guard hasDetails else { return }
        tokens = try row.decode(at: 10)
        costMicroUSD = try row.decode(at: 11)
        durations = try row.decode(at: 12)
    }
}

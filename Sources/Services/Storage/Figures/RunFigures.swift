import ClusterState
import Postgres
public import Telemetry

/// What a number of stored tasks, or of stored executions, come to.
public struct RunFigures: Sendable, Equatable {
    /// By the name of the status; those that none has are missing.
    public var counts: [String: UInt64] = [:]
    /// Of those that are completed, as are `slowMilliseconds` and `qualityPpm`: the time within which half of them
    /// ended.
    public var medianMilliseconds: UInt64?
    /// Within which 95 of 100 ended.
    public var slowMilliseconds: UInt64?
    /// Their mean, in millionths.
    public var qualityPpm: UInt32?
    public var inputTokens: UInt64 = 0
    public var outputTokens: UInt64 = 0
    public var costMicroUSD: UInt64 = 0

    /// Those that an attempt at a step can end with.
    public static let executionStatuses = StepStatus.allCases.filter { $0 != .running }.map(\.name)

    public init() {}

    public var total: UInt64 { counts.values.reduce(0, +) }

    /// The share of the completed among those that are completed or failed, in millionths; nil if there are none.
    public var successPpm: UInt32? {
        let (completed, failed) = (counts["completed"] ?? 0, counts["failed"] ?? 0)
        return completed + failed == 0 ? nil : UInt32(completed * 1_000_000 / (completed + failed))
    }
}

/// Figures over time: the whole, and each stretch of it in which there was something, in order.
public struct FigureSeries: Sendable, Equatable {
    public struct Stretch: Sendable, Equatable {
        public var start: WallTime
        public var figures: RunFigures
    }

    public var totals = RunFigures()
    public var stretches: [Stretch] = []

    public init() {}

    /// Takes a row of `FiguresSQL`.
    mutating func take(_ row: PostgresRow, statuses: [String]) throws(PostgresError) {
        let figures = try RunFigures(row, statuses: statuses)
        let start: PostgresTimestamp? = try row.decode("start")
        guard let start else {
            totals = figures
            return
        }
        let time = WallTime(microsecondsSince1970: start.microsecondsSinceUnixEpoch)
        stretches.append(Stretch(start: time, figures: figures))
    }
}

extension RunFigures {
    fileprivate init(_ row: PostgresRow, statuses: [String]) throws(PostgresError) {
        for status in statuses {
            let count: UInt64 = try row.unsigned(status)
            if count > 0 { counts[status] = count }
        }
        let times: [Int64]? = try row.decode("times")
        if let times, times.count == 2 {
            (medianMilliseconds, slowMilliseconds) = (UInt64(clamping: times[0]), UInt64(clamping: times[1]))
        }
        qualityPpm = try row.optional("quality_ppm")
        inputTokens = try row.unsigned("input_tokens")
        outputTokens = try row.unsigned("output_tokens")
        costMicroUSD = try row.unsigned("cost_micro_usd")
    }
}

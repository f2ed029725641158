import AgentRuntime
import AnalysisKit

/// Totals of the requests of a route, a period or a whole log.
struct RequestCounts {
    var requests: Int = 0
    var errors: Int = 0
    /// The requests that have a duration.
    private(set) var timed: Int = 0
    /// In milliseconds.
    private(set) var sum: Double = 0
    private(set) var greatest: Double = -1

    /// - Parameter milliseconds: NaN without a duration.
    @inline(__always)
    mutating func add(milliseconds: Double, isError: Bool) {
        requests += 1
        if isError { errors += 1 }
        guard !milliseconds.isNaN else { return }
        timed += 1
        sum += milliseconds
        greatest = max(greatest, milliseconds)
    }

    static func columns(hasDurations: Bool) -> [EvidenceTable.Column] {
        (["Requests"] + (hasDurations ? ["Median ms", "p95 ms", "p99 ms", "Max ms"] : []) + ["Errors"]).map {
            EvidenceTable.Column($0, isNumber: true)
        }
    }

    func cells(_ latency: LatencyQuantiles?, hasDurations: Bool) -> [String] {
        let quantiles: [Double] = latency.map { [$0.median, $0.p95, $0.p99] } ?? [.nan, .nan, .nan]
        let durations = hasDurations ? (quantiles + [timed > 0 ? greatest : .nan]).map(LatencyQuantiles.text) : []
        return [Grouped.count(requests)] + durations + ["\(Grouped.tenths(100 * Double(errors) / Double(requests))) %"]
    }
}

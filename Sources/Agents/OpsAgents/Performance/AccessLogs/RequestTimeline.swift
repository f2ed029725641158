import AgentRuntime
import AnalysisKit

/// The requests of a log in equal periods.
enum RequestTimeline {
    private static let periods: Int = 12
    /// In seconds. People think in whole minutes and hours.
    private static let widths: [Int] = [1, 5, 15, 60, 300, 900, 3_600, 10_800, 21_600, 43_200, 86_400]

    /// Nil for a log without times, or with only one.
    static func table(of log: RequestLog) -> EvidenceTable? {
        var (first, last) = (Int.max, 0)
        for entry in log.entries where entry.second > 0 {
            (first, last) = (min(first, Int(entry.second)), max(last, Int(entry.second)))
        }
        guard log.hasMoments, last > first else { return nil }
        let width =
            widths.first { last / $0 - first / $0 < periods } ?? ((last - first) / 86_400 / (periods - 2) + 1) * 86_400
        var counts = [RequestCounts](repeating: RequestCounts(), count: periods)
        var durations = [[Float]](repeating: [], count: periods)
        for entry in log.entries where entry.second > 0 {
            let period = min(periods - 1, Int(entry.second) / width - first / width)
            counts[period].add(milliseconds: entry.milliseconds, isError: entry.isError)
            if entry.isTimed { durations[period].append(entry.duration) }
        }
        let hasDurations = log.total.timed > 0
        let rows = counts.indices.filter { counts[$0].requests > 0 }.map { period -> [String] in
            counts[period].requests *= log.sampleWeight
            counts[period].errors *= log.sampleWeight
            let latency = LatencyQuantiles(durations[period].map(Double.init))
            return [LogMoment.text(Double((first / width + period) * width))]
                + counts[period].cells(latency, hasDurations: hasDurations)
        }
        return EvidenceTable(
            title: "Over time", columns: [.init("From (UTC)")] + RequestCounts.columns(hasDurations: hasDurations),
            rows: rows, limit: periods)
    }
}

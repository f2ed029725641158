import APICore
import JSON
import Storage

extension Schemas {
    static let trendBuckets = ["minute", "hour", "day"]
    static let trendBucket = word(trendBuckets)
    static let trendDimension = word(TrendDimension.allCases.map(\.rawValue))

    static let trends: [NamedSchema] = [
        ("AgentTrends", agentTrends), ("TrendTotals", record(trendSums)), ("Regression", regression),
        ("Regressions", record(["regressions": list(of: reference("Regression"))])),
    ]

    private static let agentTrends = record([
        "agent_id": string, "from": time, "to": time, "bucket": trendBucket, "split": nullable(trendDimension),
        "totals": reference("TrendTotals"), "series": list(of: trendSeries), "changes": list(of: agentChange),
        "canary": nullable(canaryComparison), "state_conflicts": list(of: stateConflict),
    ])

    private static let stateConflict = record([
        "version": string, "written_by": string, "counted_for": string, "failures": integer, "last_at": time,
    ])

    private static let trendSums: [String: JSONValue] = [
        "runs": integer, "failures": integer,
        "duration_seconds": record(["p50": nullable(number), "p95": nullable(number)]), "tokens": integer,
        "cost_usd": number, "scores": list(of: record(["name": string, "count": integer, "mean": number])),
    ]

    private static let trendSeries = record([
        "key": nullable(string), "totals": reference("TrendTotals"),
        "buckets": list(of: record(trendSums.merging(["start": time]) { $1 })),
    ])

    private static let agentChange = record([
        "at": time, "kind": trendDimension, "value": nullable(string), "previous": nullable(string), "percent": integer,
    ])

    private static let canaryComparison = record([
        "queue": string, "since": time, "percent": integer, "version": string, "totals": reference("TrendTotals"),
        "current_version": string, "current_totals": reference("TrendTotals"),
    ])

    private static let regressionSide = record(["count": integer, "mean": number])

    private static let regression = record([
        "agent_id": string, "metric": word(Regression.Metric.names), "score": nullable(string), "since": time,
        "before": regressionSide, "after": regressionSide, "queue": nullable(string), "rollback_to": nullable(string),
        "cause": nullable(record(["kind": trendDimension, "value": string])),
    ])
}

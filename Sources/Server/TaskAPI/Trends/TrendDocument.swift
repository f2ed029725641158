import APICore
import APISupport
import ClusterState
import JSON
import Storage
import Telemetry

/// The response with an agent's trends.
struct TrendDocument {
    /// The runs of all versions since a canary was deployed.
    struct Canary {
        let since: WallTime
        let cells: [TrendCell]
    }

    let agent: String
    let query: FiguresQuery
    let split: TrendDimension?
    /// Oldest first.
    let cells: [TrendCell]
    let rollout: AgentRollout
    let canary: Canary?

    func write(to json: inout JSONWriter) {
        json.field("agent_id", agent)
        query.write(to: &json)
        json.field("split", split?.rawValue)
        json.field("totals", object: TrendSums(cells).write)
        let series = Dictionary(grouping: cells) { cell in split.map { cell[$0] } ?? "" }
            .sorted { ($0.value[0].start, $0.key) < ($1.value[0].start, $1.key) }
        json.name("series")
        json.array(of: series) { json, series in json.object { Self.write(series.value, key: series.key, to: &$0) } }
        json.name("changes")
        let changes = rollout.changes.filter { (query.from..<query.to).contains(WallTime(unsigned: $0.changedWall)) }
        json.array(of: changes) { json, change in json.object { Self.write(change, to: &$0) } }
        json.name("state_conflicts")
        let conflicts = rollout.stateConflicts.filter { WallTime(unsigned: $0.conflict.lastWall) >= query.from }
        json.array(of: conflicts) { json, found in
            json.object { json in
                json.field("version", found.conflict.reader)
                json.field("written_by", found.conflict.writer)
                json.field("counted_for", found.blamesWriter ? found.conflict.writer : found.conflict.reader)
                json.field("failures", found.conflict.failures)
                json.field("last_at", WallTime(unsigned: found.conflict.lastWall).rfc3339)
            }
        }
        json.name("canary")
        guard let canary else { return json.null() }
        json.object { write(canary, to: &$0) }
    }

    private static func write(_ cells: [TrendCell], key: String, to json: inout JSONWriter) {
        json.field("key", key.isEmpty ? nil : key)
        json.field("totals", object: TrendSums(cells).write)
        let buckets = Dictionary(grouping: cells, by: \.start).sorted { $0.key < $1.key }
        json.name("buckets")
        json.array(of: buckets) { json, bucket in
            json.object { json in
                json.field("start", bucket.key.rfc3339)
                TrendSums(bucket.value).write(to: &json)
            }
        }
    }

    private static func write(_ change: AgentChange, to json: inout JSONWriter) {
        json.field("at", WallTime(unsigned: change.changedWall).rfc3339)
        json.field("kind", TrendDimension(change.code).rawValue)
        json.field("value", change.value.isEmpty ? nil : change.value)
        json.field("previous", change.previous.isEmpty ? nil : change.previous)
        json.field("percent", change.percent)
    }

    private func write(_ canary: Canary, to json: inout JSONWriter) {
        let deployment = rollout.deployment
        func sums(of version: String) -> TrendSums { TrendSums(canary.cells.filter { $0[.version] == version }) }
        json.field("queue", rollout.queue)
        json.field("since", canary.since.rfc3339)
        json.field("percent", deployment.canaryPercent)
        json.field("version", deployment.canary)
        json.field("totals", object: sums(of: deployment.canary).write)
        json.field("current_version", deployment.current)
        json.field("current_totals", object: sums(of: deployment.current).write)
    }
}

extension TrendSums {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("runs", runs)
        json.field("failures", failures)
        json.name("duration_seconds")
        json.object { json in
            json.field("p50", decimal: milliseconds(atPercentile: 50), digits: 3)
            json.field("p95", decimal: milliseconds(atPercentile: 95), digits: 3)
        }
        json.field("tokens", UInt64(rounding: tokens))
        json.field("cost_usd", decimal: UInt64(rounding: costMicroUSD), digits: 6)
        json.name("scores")
        json.array(of: scores.sorted { $0.key < $1.key }) { json, score in
            json.object { json in
                json.field("name", score.key)
                score.value.write(to: &json)
            }
        }
    }
}

extension Regression {
    func write(to json: inout JSONWriter, _ rollout: AgentRollout) {
        json.field("agent_id", agent)
        json.field("metric", metric.name)
        json.field("score", metric.scoreName.isEmpty ? nil : metric.scoreName)
        json.field("since", since.rfc3339)
        json.field("before", object: before.write)
        json.field("after", object: after.write)
        json.field("queue", rollout.queue.isEmpty ? nil : rollout.queue)
        json.field("rollback_to", rollout.rollbackTarget(for: cause))
        json.name("cause")
        guard let cause else { return json.null() }
        json.object { json in
            json.field("kind", cause.dimension.rawValue)
            json.field("value", cause.value)
        }
    }
}

extension Moments {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("count", UInt64(rounding: count))
        json.field("mean", decimal: UInt64(rounding: mean), digits: 6)
    }
}

extension UInt64 {
    fileprivate init(rounding value: Double) { self = UInt64(exactly: Swift.max(0, value).rounded()) ?? .max }
}

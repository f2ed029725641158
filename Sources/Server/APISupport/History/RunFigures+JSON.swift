package import JSON
import Storage
import Telemetry

extension FigureSeries {
    package func write(to json: inout JSONWriter, statuses: [String]) {
        json.field("totals", object: { totals.writeTotals(to: &$0, statuses: statuses) })
        json.name("buckets")
        json.array(of: stretches) { json, stretch in
            json.object { json in
                json.field("start", stretch.start.rfc3339)
                stretch.figures.write(to: &json, statuses: statuses)
            }
        }
    }
}

extension RunFigures {
    package static let costNote =
        "Only the model calls of the tasks or step attempts that are counted here. It leaves out direct calls to /v1, "
        + "probes and deleted tasks; GET /api/v1/usage has all spending."

    package func writeTotals(to json: inout JSONWriter, statuses: [String]) {
        write(to: &json, statuses: statuses)
        json.field("cost_note", Self.costNote)
    }

    fileprivate func write(to json: inout JSONWriter, statuses: [String]) {
        json.field("count", total)
        json.field(
            "statuses",
            object: { json in
                for status in statuses {
                    json.name(status)
                    json.integer(counts[status] ?? 0)
                }
            })
        json.field("success_rate", decimal: successPpm.map { UInt64($0) }, digits: 6)
        json.field(
            "duration_seconds",
            object: { json in
                json.field("p50", decimal: medianMilliseconds, digits: 3)
                json.field("p95", decimal: slowMilliseconds, digits: 3)
            })
        json.field("quality_score", decimal: qualityPpm.map { UInt64($0) }, digits: 6)
        json.usage(inputTokens: inputTokens, outputTokens: outputTokens, costMicroUSD: costMicroUSD)
    }
}

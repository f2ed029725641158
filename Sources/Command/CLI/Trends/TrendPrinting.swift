import JSON

/// The text of trends and regressions.
enum TrendPrinting {
    static let header = ["RUNS", "FAILED", "MEDIAN", "TOKENS/RUN", "COST/RUN", "SCORES"]

    /// The columns of `header`.
    static func columns(_ sums: JSONValue?) -> [String] {
        let runs = sums?["runs"]?.numberValue ?? 0
        guard let sums, runs > 0 else { return ["0"] + header.dropFirst().map { _ in "-" } }
        func perRun(_ name: String) -> Double { (sums[name]?.numberValue ?? 0) / runs }
        let scores = (sums["scores"]?.arrayValue ?? []).map {
            "\(TaskPrinting.plain($0["name"])) \(percent($0["mean"]?.numberValue ?? 0))"
        }
        return [
            TaskPrinting.plain(sums["runs"]), percent(perRun("failures")),
            sums["duration_seconds"]?["p50"]?.numberValue.map { "\($0) s" } ?? "-", Terminal.figure(perRun("tokens")),
            dollars(perRun("cost_usd")), scores.isEmpty ? "-" : scores.joined(separator: ", "),
        ]
    }

    /// One sentence for each regression, and then the commands that undo them.
    static func lines(_ regressions: [JSONValue]) -> [String] {
        let commands = regressions.compactMap { regression in
            regression["rollback_to"]?.stringValue.map {
                "Roll back with: amas queues deploy \(TaskPrinting.plain(regression["queue"])) \($0)"
            }
        }
        return regressions.map(sentence) + Set(commands).sorted()
    }

    private static func sentence(_ regression: JSONValue) -> String {
        let isCost = regression["metric"] == "cost"
        func side(_ name: String) -> String {
            let mean = regression[name]?["mean"]?.numberValue ?? 0
            return "\(isCost ? dollars(mean) : percent(mean)) (\(TaskPrinting.plain(regression[name]?["count"])) runs)"
        }
        let rise = isCost ? "the cost of a completed run rose" : "failures rose"
        let change = regression["score"]?.stringValue.map { "the score \($0) fell" } ?? rise
        let cause = regression["cause"]?["kind"]?.stringValue.map {
            " with \($0) \(TaskPrinting.plain(regression["cause"]?["value"]))"
        }
        return "\(TaskPrinting.plain(regression["agent_id"])) got worse\(cause ?? ""), "
            + "since \(minute(regression["since"])): \(change) from \(side("before")) to \(side("after"))"
    }

    static func minute(_ time: JSONValue?) -> String { "\(TaskPrinting.plain(time).prefix("2000-01-01T00:00".count))Z" }

    private static func dollars(_ amount: Double) -> String { "$" + TaskPrinting.dollars(amount) }

    private static func percent(_ share: Double) -> String { "\((share * 1_000).rounded() / 10)%" }
}

import Postgres
import Telemetry

/// Adds up rows of `RollupSQL.sums`.
struct RunSums {
    private var sums = RunFigures()
    private var quality: (count: UInt64, ppm: UInt64) = (0, 0)
    private var durations = DurationHistogram()

    /// The series of each agent, in the order of the rows.
    static func series(of rows: PostgresRows) throws(PostgresError) -> [AgentFigures] {
        var agents: [(agent: String, totals: RunSums, stretches: [(start: WallTime, sums: RunSums)])] = []
        for row in rows {
            let (agent, start): (String, WallTime) = (try row.decode("agent"), try row.time("start"))
            if agents.last?.agent.utf8.elementsEqual(agent.utf8) != true { agents.append((agent, RunSums(), [])) }
            let last = agents.count - 1
            if agents[last].stretches.last?.start != start { agents[last].stretches.append((start, RunSums())) }
            try agents[last].totals.add(row)
            try agents[last].stretches[agents[last].stretches.count - 1].sums.add(row)
        }
        return agents.map { agent in
            var series = FigureSeries()
            series.totals = agent.totals.figures
            series.stretches = agent.stretches.map { .init(start: $0.start, figures: $0.sums.figures) }
            return AgentFigures(agent: agent.agent, series: series)
        }
    }

    private mutating func add(_ row: PostgresRow) throws(PostgresError) {
        let status: String = try row.decode("status")
        sums.counts[status, default: 0] += try row.unsigned("runs")
        sums.inputTokens &+= try row.unsigned("input_tokens")
        sums.outputTokens &+= try row.unsigned("output_tokens")
        sums.costMicroUSD &+= try row.unsigned("cost_micro_usd")
        guard status == "completed" else { return }
        quality.count += try row.unsigned("quality_count")
        quality.ppm += try row.unsigned("quality_ppm")
        if let pairs: String = try row.decode("durations") { durations.add(pairs) }
    }

    private var figures: RunFigures {
        var figures = sums
        (figures.medianMilliseconds, figures.slowMilliseconds) = (durations.percentile(50), durations.percentile(95))
        if quality.count > 0 {
            figures.qualityPpm = UInt32(clamping: (quality.ppm + quality.count / 2) / quality.count)
        }
        return figures
    }
}

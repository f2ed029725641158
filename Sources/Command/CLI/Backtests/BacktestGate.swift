import ArgumentParser

/// The options that decide whether a backtest passes.
struct BacktestGate: ParsableArguments {
    static let exitCodes = """
        Exit code 1 if a run has an outcome of --fail-on, if --min-score is not reached, or if the backtest was \
        cancelled. Exit code 5 after --max-wait; the backtest continues then, as it does after Ctrl-C.
        """

    @Option(
        help: ArgumentHelp(
            "Outcomes that fail the command, separated by commas: different, diverged, hidden, failed, or none "
                + "(default: diverged,hidden,failed).", valueName: "outcomes"))
    var failOn: [String] = []
    @Option(help: ArgumentHelp("Fail if the mean score is lower, or a result has no score.", valueName: "score"))
    var minScore: Double?
    @Option(help: .duration("How long to wait for the backtest to end."))
    var maxWait = TimeSpan(seconds: 3_600)

    private var failingOutcomes: [String] {
        let names = failOn.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map { String($0) }
        return names.isEmpty ? ["diverged", "hidden", "failed"] : names
    }

    func validate() throws {
        let known = BacktestReport.outcomes.filter { $0 != "same" }
        if failingOutcomes != ["none"], let name = failingOutcomes.first(where: { !known.contains($0) }) {
            throw ValidationError("--fail-on has \"\(name)\"; use some of \(known.joined(separator: ", ")), or none")
        }
        if minScore?.isFinite == false { throw ValidationError("--min-score must be a number, such as 0.8") }
        guard maxWait.seconds > 0 else { throw ValidationError("--max-wait must be above 0") }
    }

    /// Why a backtest that has ended does not pass; empty if it does.
    func failures(of report: BacktestReport) -> [String] {
        guard report.status == "completed" else { return ["it is \(report.status)"] }
        var failures = report.counts(of: BacktestReport.outcomes.filter { failingOutcomes.contains($0) })
        guard let minScore else { return failures }
        guard let mean = report.meanScore else { return failures + ["no run has a score"] }
        if mean < minScore { failures.append("the mean score \(mean) is below \(minScore)") }
        let results = report.returnedRuns.count
        if report.scores.count < results { failures.append("only \(report.scores.count) of \(results) results scored") }
        return failures
    }
}

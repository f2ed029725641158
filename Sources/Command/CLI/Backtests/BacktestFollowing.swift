import Egress
import Glibc
import JSON
import Node

/// Shows the progress of a backtest, prints its report, and fails unless it passes the gate.
struct BacktestFollowing {
    private static let pollInterval = Duration.milliseconds(500)
    /// The shortest time between two lines of progress that do not go to a terminal.
    private static let logInterval = Duration.seconds(10)

    let client: ClusterClient
    let gate: BacktestGate
    let format: OutputFormat

    func run(from document: JSONValue) async throws {
        let report = try await follow(BacktestReport(document: document))
        switch format {
        case .json: TaskPrinting.printJSON(report.document)
        case .table: Terminal.output(report.text)
        }
        guard !report.isRunning else {
            throw CommandFailure(
                code: .timeout,
                message: "the backtest is still running; follow it with amas backtest watch \(report.id)")
        }
        let failures = gate.failures(of: report)
        guard failures.isEmpty else {
            throw CommandFailure(
                code: .failed, message: "the backtest did not pass: \(failures.joined(separator: ", "))")
        }
    }

    private func follow(_ first: BacktestReport) async throws -> BacktestReport {
        let deadline = ContinuousClock.now + .seconds(gate.maxWait.seconds)
        var report = first
        var lastResponse = ContinuousClock.now
        var nextLogLine = ContinuousClock.now
        defer { Terminal.progress("") }
        while report.isRunning, ContinuousClock.now < deadline {
            Terminal.progress(report.progress)
            if isatty(STDERR_FILENO) == 0, ContinuousClock.now >= nextLogLine {
                Terminal.error(report.progress)
                nextLogLine = ContinuousClock.now + Self.logInterval
            }
            try await Task.sleep(for: Self.pollInterval)
            do throws(CommandFailure) {
                let response = try await client.request(.get, BacktestCommand.path(of: report.id))
                report = BacktestReport(document: response.body)
                lastResponse = .now
            } catch {
                // A backtest outlasts an election or the restart of a node.
                guard error.code != .access, ContinuousClock.now < lastResponse + client.timeout else { throw error }
            }
        }
        return report
    }
}

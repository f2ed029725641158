import AgentRuntime
import AnalysisKit

/// What the reports of test runs say: what fails, what changes from run to run, what takes long.
struct TestReportsTool: SourceTool {
    let name: ToolName = "test_reports"
    let summary = "Reads JUnit XML reports: failed tests, tests whose result changes from run to run, the slowest."

    private static let failed = Rule(
        id: "test.failed", severity: .high, certainty: .measured, title: "fails",
        description: "A test that keeps failing hides new failures.",
        remediation: "Fix the failing tests, or the bugs that they reveal, first.")
    private static let flaky = Rule(
        id: "test.flaky", severity: .medium, certainty: .measured, title: "passes and fails",
        description: "A test whose result changes without a change of code teaches everyone to ignore it.",
        remediation: "Find what flaky tests depend on: time, order, the network, what another test left behind.")

    private struct Run {
        var report: TestReport
        var result: TestReport.Result
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        var reports: [TestReport] = []
        for file in try ReportFiles(sources).tests {
            let bytes = file.bytes()
            do throws(AgentError) {
                reports.append(try TestReport.read(bytes, path: file.path, interrupt: sources.interrupt))
                evidence.coverage.examined += bytes.count
            } catch {
                guard case .unreadable = error else { throw error }
                evidence.notes.append(error.description)
            }
            evidence.coverage.seen += bytes.count
        }
        guard !reports.isEmpty else {
            evidence.uncheckedParts = ["failing and flaky tests (no readable JUnit XML report was found)"]
            return evidence
        }
        // The newest last; reports without a time by their name.
        reports.sort { ($0.time, $0.path) < ($1.time, $1.path) }
        var runs: [String: [Run]] = [:]
        for report in reports {
            for result in report.results { runs[result.test, default: []].append(Run(report: report, result: result)) }
        }
        let last = runs.mapValues { $0[$0.count - 1] }
        let isOrdered = Set(reports.map(\.time)).count == reports.count
        let findings = runs.compactMap { finding($0, $1, isOrdered: isOrdered, sources.limits) }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        func count(_ outcome: TestReport.Outcome) -> Int { last.values.count { $0.result.outcome == outcome } }
        let flaky = findings.count { $0.rule == Self.flaky.id }
        evidence.metrics = [
            Metric("reported_tests", "reported tests", Double(last.count)),
            Metric("failed_tests", "failed tests", Double(count(.failed))),
            Metric("flaky_tests", "flaky tests", Double(flaky)),
            Metric("skipped_in_reports", "skipped tests", Double(count(.skipped))),
        ]
        evidence.headline =
            "\(Grouped.many(last.count, "test")) in \(Grouped.many(reports.count, "report")): "
            + "\(Grouped.count(count(.failed))) failed, \(Grouped.count(flaky)) flaky, "
            + "\(Grouped.count(count(.skipped))) skipped"
        let slowest = last.sorted { ($1.value.result.seconds, $0.key) < ($0.value.result.seconds, $1.key) }
            .filter { $0.value.result.seconds >= 0.1 }.prefix(10)
        if !slowest.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Slowest tests", columns: [.init("Test"), .init("Seconds", isNumber: true)],
                    rows: slowest.map { [$0.key, Grouped.tenths($0.value.result.seconds)] }, limit: 10)
            ]
        }
        return evidence
    }

    /// - Parameters:
    ///   - runs: at least one.
    ///   - isOrdered: the oldest first, as their times say.
    private func finding(_ test: String, _ runs: [Run], isOrdered: Bool, _ limits: Limits) -> Finding? {
        // Of the entries that one report has for a test the worst counts: they may be its parameters.
        var outcomes: [(path: String, didFail: Bool)] = []
        for run in runs where run.result.outcome == .passed || run.result.outcome == .failed {
            let didFail = run.result.outcome == .failed
            if let last = outcomes.last, last.path == run.report.path {
                outcomes[outcomes.count - 1].didFail = last.didFail || didFail
            } else {
                outcomes.append((run.report.path, didFail))
            }
        }
        let changes = zip(outcomes, outcomes.dropFirst()).count { $0.didFail != $1.didFail }
        guard
            let bad = runs.last(where: { $0.result.outcome == .flaky })
                ?? runs.last(where: { $0.result.outcome == .failed })
        else { return nil }
        var rule = Self.failed
        // Who passed until now and fails in the newest run has most likely met a new fault.
        let isNewFault = isOrdered && changes == 1 && outcomes.last?.didFail == true
        if bad.result.outcome == .flaky || (changes > 0 && !isNewFault) {
            rule = Self.flaky
            // One change may also be a repair.
            if changes == 1, bad.result.outcome != .flaky { rule.certainty = .possible }
        }
        let message = SecretScanner.masked(bad.result.message.isEmpty ? "no message" : bad.result.message)
        let failures = outcomes.count { $0.didFail }
        let counted = outcomes.count > 1 ? "failed in \(failures) of \(outcomes.count) runs: " : ""
        return Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: "\(test) \(rule.title)",
            description: rule.description, location: Location(path: bad.report.path, line: max(1, bad.result.line)),
            evidence: (counted + message).shortened(toBytes: limits.evidenceTextBytes), remediation: rule.remediation,
            cwe: nil)
    }
}

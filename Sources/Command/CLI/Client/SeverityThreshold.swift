import AnalysisKit
import ArgumentParser
import JSON
import Node

/// The value of `--fail-on`.
struct SeverityThreshold: ExpressibleByArgument {
    static var allValueStrings: [String] { Severity.allCases.map(\.rawValue) }

    private let lowest: Severity

    init?(argument: String) {
        guard let severity = Severity(rawValue: argument.lowercased()) else { return nil }
        lowest = severity
    }

    /// Uses the counts, not the list of findings: a result lists only as many findings as fit in it.
    func check(_ task: JSONValue) throws(CommandFailure) {
        let results = task["agent_results"]?.objectValue?.values.map { $0 } ?? []
        let severities = Severity.allCases.filter { $0 <= lowest }
        let count = results.flatMap { result in
            severities.compactMap { result["finding_counts"]?[$0.rawValue]?.integerValue }
        }.reduce(0, +)
        guard count > 0 else { return }
        throw CommandFailure(
            code: .failed,
            message: "\(count) \(count == 1 ? "finding" : "findings") of severity \(lowest.rawValue) or higher")
    }
}

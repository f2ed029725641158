import AnalysisKit
import TextEncoding

/// One run of tests, as a JUnit XML report tells it.
struct TestReport: Sendable {
    enum Outcome: Sendable, Hashable {
        case passed, failed, skipped
        /// Failed first, and passed when it was tried again.
        case flaky
    }

    struct Result: Sendable {
        /// Class and name.
        var test: String
        var outcome: Outcome
        var seconds: Double
        /// Why it failed or was skipped, as far as the report says it.
        var message = ""
        /// In the report, from 1.
        var line: Int
    }

    var path: String
    /// As written by the test runner, mostly ISO 8601; empty where there is none.
    var time = ""
    var results: [Result] = []

    static func isOne(_ bytes: [UInt8]) -> Bool { ByteSearch.contains("<testsuite", in: bytes.prefix(4_096)) }

    /// - Throws: what `XMLEvents.read` throws.
    static func read(_ bytes: [UInt8], path: String, interrupt: Interrupt) throws(AgentError) -> TestReport {
        let reader = Reader(path: path)
        try XMLEvents.read(bytes, named: path, for: reader, interrupt: interrupt)
        return reader.report
    }

    private final class Reader: XMLHandler {
        var report: TestReport
        private var current: Result?
        private var isInMessage = false

        init(path: String) { report = TestReport(path: path) }

        func begin(_ element: String, _ attributes: [String: String], line: Int) {
            switch element {
            case "testsuites", "testsuite":
                if report.time.isEmpty { report.time = attributes["timestamp"] ?? "" }
            case "testcase":
                let name = attributes["name"] ?? ""
                let group = attributes["classname"] ?? ""
                let seconds = Double((attributes["time"] ?? "").filter { $0 != "," }) ?? 0
                current = Result(
                    test: group.isEmpty ? name : "\(group).\(name)", outcome: .passed,
                    seconds: seconds.isFinite ? max(0, seconds) : 0, line: line)
            case "failure", "error": fail(.failed, attributes)
            // The names that Maven gives to attempts which are tried again.
            case "flakyFailure", "flakyError": if current?.outcome != .failed { fail(.flaky, attributes) }
            case "skipped": if current?.outcome == .passed { fail(.skipped, attributes) }
            default: break
            }
        }

        private func fail(_ outcome: Outcome, _ attributes: [String: String]) {
            current?.outcome = outcome
            current?.message = attributes["message"] ?? attributes["type"] ?? ""
            isInMessage = true
        }

        func take(text: String) {
            guard isInMessage, let known = current?.message, known.isEmpty, !text.trimmed.isEmpty else { return }
            current?.message = text.trimmed.shortened(toBytes: 400)
        }

        func end(_ element: String) {
            isInMessage = false
            guard element == "testcase", let done = current else { return }
            report.results.append(done)
            current = nil
        }
    }
}

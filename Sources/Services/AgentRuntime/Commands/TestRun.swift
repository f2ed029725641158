import AnalysisKit
import TextEncoding

/// The outcome of a test command. Its JSON is a stored format.
struct TestRun: Sendable, Codable {
    let command: String
    /// Nil if the command did not finish.
    private(set) var status: Int32?
    private(set) var error: String?
    private(set) var passedCount = 0
    private(set) var failedCount = 0
    /// The first passing tests that do not run without the patch.
    private(set) var passedNew: [String] = []
    /// The first failing tests.
    private(set) var failed: [String] = []

    private static let listedTests = 20
    private static let nameBytes = 160
    /// The verbose output of pytest, unittest, Cargo, Go, TAP, Jest, Vitest, Mocha and Node.
    private static let prefixes: KeyValuePairs<String, Bool> = [
        "PASSED ": true, "--- PASS: ": true, "--- FAIL: ": false, "✓ ": true, "✔ ": true, "✕ ": false, "× ": false,
        "✖ ": false, "FAILED ": false,
    ]
    private static let infixes: KeyValuePairs<String, Bool> = [
        " ... ok": true, " ... FAIL": false, " ... ERROR": false, " PASSED": true, " FAILED": false,
    ]

    init(_ command: String, error: String) {
        self.command = command
        self.error = error
    }

    /// - Parameter earlierOutput: that of the command without the patch.
    init(_ command: String, status: Int32, output: String, earlierOutput: String) {
        self.command = command
        self.status = status
        let results = Self.results(in: output)
        let failing = Set(results.filter { !$0.hasPassed }.map(\.name))
        let passing = Set(results.map(\.name)).subtracting(failing)
        func listed(_ names: Set<String>) -> [String] {
            names.sorted().prefix(Self.listedTests).map { $0.shortened(toBytes: Self.nameBytes) }
        }
        passedCount = passing.count
        failedCount = failing.count
        passedNew = listed(passing.subtracting(Self.results(in: earlierOutput).map(\.name)))
        failed = listed(failing)
    }

    private static func results(in output: String) -> [(name: String, hasPassed: Bool)] {
        var results: [(name: String, hasPassed: Bool)] = []
        // What a test prints comes between its name and its verdict.
        var running: Substring?
        for line in output.split(whereSeparator: \.isNewline).map(\.trimmed) {
            let isVerdict = ["ok", "FAIL", "FAILED", "ERROR"].contains(line)
            if let result = result(in: running.flatMap { isVerdict ? "\($0) ... \(line)" : nil } ?? line) {
                results.append((withoutDuration(result.name), result.hasPassed))
                running = nil
            } else if let dots = line.firstRange(of: " ...") {
                running = line[..<dots.lowerBound]
            }
        }
        return results
    }

    /// Removes an ending such as `(0.01s)`, `(2 ms)` or `2ms`.
    private static func withoutDuration(_ name: String) -> String {
        guard name.hasSuffix("s)") || name.hasSuffix("ms"),
            let start = name.lastIndex(of: name.last == ")" ? "(" : " "),
            name[start...].dropFirst().first?.isNumber == true
        else { return name }
        return name[..<start].trimmed
    }

    private static func result(in line: String) -> (name: String, hasPassed: Bool)? {
        let bytes = Array(line.utf8)
        func text(before mark: String) -> String? {
            ByteSearch.first(Array(mark.utf8), in: bytes).map { String(decoding: bytes[..<$0], as: UTF8.self) }
        }
        let isTotal = ["FAILED (", "test result:", "✖ failing tests"].contains(where: line.hasPrefix)
        guard !isTotal, text(before: "# SKIP") == nil else { return nil }
        if line.removingPrefix("not ").hasPrefix("ok "), let opening = text(before: " - ") {
            return (line.removingPrefix(opening + " - "), line.hasPrefix("ok"))
        }
        for (prefix, hasPassed) in prefixes where line.hasPrefix(prefix) {
            return ((text(before: " - ") ?? line).removingPrefix(prefix), hasPassed)
        }
        for (infix, hasPassed) in infixes {
            if let name = text(before: infix) { return (name.removingPrefix("test "), hasPassed) }
        }
        return nil
    }

    var markdown: String {
        let subject = "The test command \(SafeMarkdown.code(command))"
        guard let status else { return "\(subject) did not finish: \(SafeMarkdown.text(error ?? ""))." }
        let verdict = "\(subject) \(status == 0 ? "passed" : "**failed** (exit status \(status))") with the patch."
        guard passedCount + failedCount > 0 else {
            return "\(verdict) Its output names no tests, so it is not known which ones ran."
        }
        let lines =
            failed.map { "\n- failed: \(SafeMarkdown.code($0))" }
            + passedNew.map { "\n- passed: \(SafeMarkdown.code($0))" }
        let rest = lines.isEmpty ? " **No new test has run.**" : "\n" + lines.joined()
        return "\(verdict) Of the tests that it names, \(passedCount) passed and \(failedCount) failed.\(rest)"
    }
}

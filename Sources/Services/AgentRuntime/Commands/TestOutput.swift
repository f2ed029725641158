import AnalysisKit
import TextEncoding

/// The tests that the output of a test command names.
struct TestOutput: Sendable {
    let status: Int32
    /// Pytest has left out the remaining tests after a failure.
    private(set) var hasStoppedEarly = false
    private(set) var passed: Set<String> = []
    /// How often each name has failed. Several tests can have one name.
    private(set) var failures: [String: Int] = [:]

    /// Whether each test of a name has passed, in the order of the output.
    private var verdicts: [String: [Bool]] = [:]

    /// These make pytest and Go name their passing tests, and keep one failure from stopping the other tests.
    static let environment = ["PYTEST_ADDOPTS": "-rpfE --continue-on-collection-errors --maxfail=0", "GOFLAGS": "-v"]

    /// The verbose output of pytest, unittest, Cargo, Go, TAP, Jest, Vitest, Mocha and Node.
    private static let prefixes: KeyValuePairs<String, Bool> = [
        "PASSED ": true, "--- PASS: ": true, "--- FAIL: ": false, "✓ ": true, "✔ ": true, "✕ ": false, "× ": false,
        "✖ ": false,
    ]
    private static let infixes: KeyValuePairs<String, Bool> = [
        " ... ok": true, " ... FAIL": false, " ... ERROR": false, " PASSED": true, " FAILED": false,
    ]

    init(_ text: String, status: Int32) {
        self.status = status
        // What a test prints comes between its name and its verdict.
        var running: Substring?
        for line in text.split(whereSeparator: \.isNewline).map(\.trimmed) {
            if line.hasPrefix("!!!"), line.contains(" stopping after ") { hasStoppedEarly = true }
            let isVerdict = ["ok", "FAIL", "FAILED", "ERROR"].contains(line)
            if let result = Self.result(in: running.flatMap { isVerdict ? "\($0) ... \(line)" : nil } ?? line) {
                let name = Self.withoutDuration(result.name)
                if result.hasPassed { passed.insert(name) } else { failures[name, default: 0] += 1 }
                verdicts[name, default: []].append(result.hasPassed)
                running = nil
            } else if let dots = line.firstRange(of: " ...") {
                running = line[..<dots.lowerBound]
            }
        }
        passed.subtract(failures.keys)
    }

    /// Whether a test of this name fails that did not fail in the earlier output.
    func failsAnew(_ name: String, since earlier: TestOutput) -> Bool {
        guard !earlier.hasFailedToLoad(name) else { return false }
        let pairs = zip(earlier.verdicts[name] ?? [], verdicts[name] ?? [])
        return failures[name, default: 0] > earlier.failures[name, default: 0] || pairs.contains { $0 && !$1 }
    }

    /// Pytest names a module that it cannot load instead of its tests.
    func hasFailedToLoad(_ name: String) -> Bool {
        name.firstRange(of: "::").map { failures[String(name[..<$0.lowerBound])] != nil } ?? false
    }

    func has(_ name: String) -> Bool { passed.contains(name) || failures[name] != nil }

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
        if let name = pytestFailure(in: line) { return (name, false) }
        for (prefix, hasPassed) in prefixes where line.hasPrefix(prefix) {
            return (line.removingPrefix(prefix), hasPassed)
        }
        for (infix, hasPassed) in infixes {
            if let name = text(before: infix) { return (name.removingPrefix("test "), hasPassed) }
        }
        return nil
    }

    /// Reads `FAILED test_a.py::test_b[1 - 2] - MESSAGE`. A log line can start with `ERROR` too.
    private static func pytestFailure(in line: String) -> String? {
        guard let prefix = ["FAILED ", "ERROR "].first(where: line.hasPrefix) else { return nil }
        let rest = line.removingPrefix(prefix)
        let word = rest.prefix { $0 != " " }
        guard word.contains("::") || word.hasSuffix(".py") else { return nil }
        guard word.contains("[") else {
            return rest.firstRange(of: " - ").map { String(rest[..<$0.lowerBound]) } ?? rest
        }
        return rest.firstRange(of: "] - ").map { String(rest[...$0.lowerBound]) } ?? rest
    }
}

import AnalysisKit
import TextEncoding

/// The outcome of a test command, compared with its outcome without the patch. Its JSON is a stored format.
struct TestRun: Sendable, Codable {
    struct Names: Sendable, Codable {
        let count: Int
        let first: [String]

        private static let listedTests = 20
        private static let nameBytes = 160

        init(_ names: some Collection<String>) {
            count = names.count
            first = names.sorted().prefix(Self.listedTests).map { $0.shortened(toBytes: Self.nameBytes) }
        }

        func markdown(_ title: String) -> String {
            let rest = count > first.count ? ["and \(count - first.count) more"] : []
            let items = (first.map(SafeMarkdown.code) + rest).map { "\n- \($0)" }
            return count == 0 ? "\(title): none." : "\(title) (\(count)):\n" + items.joined()
        }
    }

    struct Comparison: Sendable, Codable {
        /// Nil if the command did not finish without the patch.
        let earlierStatus: Int32?
        let fixed: Names
        /// They fail only with the patch, or have passed and no longer run.
        let broken: Names
        /// New tests that pass.
        let added: Names
        let failingBefore: Names
        /// Failing tests that run only without the patch.
        let removed: Names
        /// A run has left out the tests after a failure, so the lists can be wrong.
        let isIncomplete: Bool?

        init(_ after: TestOutput, before: TestOutput?) {
            let earlier = before ?? TestOutput("", status: 0)
            let failsAnew = after.status == 0 ? [] : after.failures.keys.filter { after.failsAnew($0, since: earlier) }
            let repaired = after.passed.filter { earlier.failures[$0] != nil || earlier.hasFailedToLoad($0) }
            let modules = Set((after.passed.union(after.failures.keys)).map { String($0.prefix { $0 != ":" }) })
            earlierStatus = before?.status
            fixed = Names(repaired)
            broken = Names(failsAnew + earlier.passed.filter { !after.has($0) })
            added = Names(before == nil ? [] : after.passed.subtracting(repaired).filter { !earlier.has($0) })
            failingBefore = Names(Set(after.failures.keys).subtracting(failsAnew))
            removed = Names(earlier.failures.keys.filter { !after.has($0) && !modules.contains($0) })
            isIncomplete = after.hasStoppedEarly || earlier.hasStoppedEarly
        }
    }

    let command: String
    /// Nil if the command did not finish.
    private(set) var status: Int32?
    private(set) var error: String?
    private(set) var passedCount = 0
    private(set) var failedCount = 0
    /// Also nil in the checkpoints of earlier releases.
    private(set) var comparison: Comparison?

    init(_ command: String, error: String) {
        self.command = command
        self.error = error
    }

    /// - Parameter before: nil if the command did not finish without the patch.
    init(_ command: String, _ output: TestOutput, before: TestOutput?) {
        self.command = command
        status = output.status
        passedCount = output.passed.count
        failedCount = output.failures.count
        comparison = Comparison(output, before: before)
    }

    /// Whether the command passes, or is known to fail only because of tests that fail without the patch too.
    var acceptsPatch: Bool {
        guard let status, status != 0 else { return status == 0 && comparison?.broken.count ?? 0 == 0 }
        guard let comparison, comparison.earlierStatus ?? 0 != 0 else { return false }
        return comparison.broken.count == 0 && comparison.failingBefore.count > 0 && passedCount > 0
    }

    /// For the model, which must not spend its turns on what it has not caused.
    var advice: String {
        let lists = [
            ("These tests fail without your changes too", comparison?.failingBefore.first ?? []),
            ("With your changes, these tests fail or no longer run", comparison?.broken.first ?? []),
        ]
        return lists.filter { !$0.1.isEmpty }.map { title, names in
            "\n\(title): " + ReasoningPrompt.quoted(result: names.joined(separator: ", "), isError: false)
        }.joined()
    }

    var markdown: String {
        let subject = "The test command \(SafeMarkdown.code(command))"
        guard let status else { return "\(subject) did not finish: \(SafeMarkdown.text(error ?? ""))." }
        var sentences = ["\(subject) \(Self.verdict(status)) with the patch."]
        guard let comparison else { return sentences[0] }
        sentences.append("Without the patch it \(comparison.earlierStatus.map(Self.verdict) ?? "did not finish").")
        guard passedCount + failedCount + comparison.broken.count + comparison.removed.count > 0 else {
            return (sentences + ["Its output names no tests, so it is not known which ones ran; make it verbose."])
                .joined(
                    separator: " ")
        }
        sentences.append("Of the tests that it names, \(passedCount) passed and \(failedCount) failed.")
        if status != 0, acceptsPatch { sentences.append("Each of those fails without the patch too.") }
        if status != 0, passedCount == 0 { sentences.append("**No test has passed, so the patch is not verified.**") }
        if comparison.isIncomplete == true {
            sentences.append(
                "**It stops at a failure, so an old failure or a test that did not run can be listed as broken.** "
                    + "Remove `-x` or `--maxfail` from it.")
        }
        var parts = [
            sentences.joined(separator: " "), comparison.fixed.markdown("Fixed"), comparison.broken.markdown("Broken"),
            comparison.added.markdown("Added"), comparison.failingBefore.markdown("Failing before"),
        ]
        if comparison.removed.count > 0 { parts.append(comparison.removed.markdown("**No longer run**")) }
        return parts.joined(separator: "\n\n")
    }

    private static func verdict(_ status: Int32) -> String { status == 0 ? "passed" : "failed (exit status \(status))" }
}

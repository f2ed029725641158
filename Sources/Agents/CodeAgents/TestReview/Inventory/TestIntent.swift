import AnalysisKit

/// Tells a test that is skipped or asserts nothing on purpose from one that was left unfinished.
struct TestIntent {
    let test: TestCase
    let view: CodeView

    /// Words in the name or the comments of a test that is meant to pass as long as nothing goes wrong.
    private static let smokeWords: [String] = [
        "notthrow", "notraise", "notcrash", "notpanic", "notfail", "noterror", "ntthrow", "ntraise", "ntcrash",
        "ntpanic", "ntfail", "noerror", "noexception", "nopanic", "nocrash", "without", "smoke", "compile", "race",
        "leak", "hang", "deadlock", "concurren", "import", "load", "bench", "perf", "stress", "regression", "issue",
        "noop", "succe", "valid", "allow", "accept", "ignore", "fuzz", "safe", "empty", "twice", "null", "nil", "none",
        "type", "dummy", "example", "debug", "void", "implements", "satisfies", "compatib",
    ]
    /// Words by which a name promises a particular result.
    private static let promises: [String] = ["return", "equal", "contain", "throws", "raises", "reject"]
    private static let printers: Set<String> = ["print", "println", "Println", "Printf", "Log", "Logf"]
    /// Words in the reason for a skip that was meant to be temporary.
    private static let temporarySkips: [String] = [
        "flak", "broke", "fail", "fix", "todo", "tempora", "wip", "for now", "work", "hang", "crash", "later", "yet",
        "until", "investigat", "unstable",
    ]
    private static let skipWords: Set<String> = ["skip", "Skip", "Skipf", "XCTSkip", "disabled", "Disabled", "Ignore"]

    /// Whether a skipped test is meant to stay skipped.
    var isSkippedOnPurpose: Bool {
        // Cargo's `#[ignore]` marks tests that are run on request.
        if test.framework == .cargo { return true }
        let name: Int = view.firstToken(from: test.offset)
        let mark: Int? = (max(0, name - 30)..<min(view.count, test.body.lowerBound + 3)).last {
            Self.skipWords.contains(view.text($0))
        }
        let subject: String = (view.file.fileName + test.name).lowercased()
        if ["manual", "bench", "performance", "stress"].contains(where: { subject.contains($0) }) { return true }
        // JavaScript's skips take no reason.
        guard let mark, ![.javascript, .typescript].contains(view.file.language) else { return false }
        let end: Int = max(name, view.skip(mark + 1, before: view.count))
        let reason: String = (mark..<end).filter { view.kind($0) == .string }.map(view.text).joined().lowercased()
        // A link leads to the issue that tracks the skip.
        return reason.contains("://") || (!reason.isEmpty && !Self.temporarySkips.contains { reason.contains($0) })
    }

    /// Whether a test without an assertion shows that it was meant to have one. Most others check that their code
    /// compiles and does not throw.
    var lacksIntendedAssertion: Bool {
        let comments: String = comments.lowercased()
        if ["assert", "expect(", "todo", "fixme"].contains(where: { comments.contains($0) }),
            !["no assert", "not assert", "nothing to assert"].contains(where: { comments.contains($0) })
        {
            return true
        }
        let names: [String] = test.body.filter(view.isName).map(view.text)
        let isEmpty: Bool = names.allSatisfy { ["async", "function", "pass"].contains($0) }
        if isEmpty { return comments.isEmpty && !isDescribedAsSmokeTest }
        // An assertion is there, but it cannot fail.
        if test.body.contains(where: { view.isName($0) && Assertions.isAssertionName(view.bytes($0)) }) {
            return !isDescribedAsSmokeTest
        }
        guard !isDescribedAsSmokeTest, view.file.language != .rust else { return false }
        // A helper that was not found may assert.
        if test.body.contains(where: { view.text($0).hasPrefix("test") && view.symbol($0 + 1) == .openParenthesis }) {
            return false
        }
        let name: String = test.name.lowercased()
        let prints: Bool =
            !Self.printers.isDisjoint(with: names) || (names.contains("console") && names.contains("log"))
        // `total == 3` without `assert` before it.
        let compares: Bool =
            view.file.language == .python && !names.contains("if")
            && view.first([.equalEqual], from: test.body.lowerBound, before: test.body.upperBound) != nil
        return Self.promises.contains { name.contains($0) } || prints || compares || endsWithUnusedResult
    }

    private var comments: String {
        let file: SourceFile = view.file
        let end: Int = test.body.upperBound < view.count ? view.tokens[test.body.upperBound].start : file.size
        let comments: [String] = file.tokens[file.firstToken(from: test.offset)...].prefix { $0.start < end }
            .filter { $0.kind == .comment }.map(file.text)
        let hasDocstring: Bool = file.language == .python && view.kind(test.body.lowerBound) == .string
        return (comments + (hasDocstring ? [view.text(test.body.lowerBound)] : [])).joined(separator: " ")
    }

    private var isDescribedAsSmokeTest: Bool {
        let text: String = (test.name + comments).lowercased().filter(\.isLetter)
        return Self.smokeWords.contains { text.contains($0) }
    }

    /// The last statement stores the result of a call in a variable, as in `result = parse(text)`.
    private var endsWithUnusedResult: Bool {
        guard let sign: Int = test.body.last(where: { view.symbol($0) == .equals }), view.isName(sign - 1),
            !view.text(sign - 1).hasPrefix("_"),
            view.newlineBefore(sign - 1) || ![.dot, .colon, .comma, .openParenthesis].contains(view.symbol(sign - 2)),
            view.symbol(sign + 1) != .new
        else { return false }
        let end: Int = min(view.expressionEnd(from: sign + 1), test.body.upperBound)
        return view.symbol(end - 1) == .closeParenthesis
            && (end..<test.body.upperBound).allSatisfy { [.semicolon, .closeBrace].contains(view.symbol($0)) }
    }
}

import AnalysisKit

/// Decides whether a test can fail: by the words that assertion libraries use, and by the helper functions that use
/// such words themselves.
struct Assertions {
    /// What a range of tokens does.
    enum Summary {
        case asserts
        /// No assertion of its own, but these functions, by the hash of their names, may have one.
        case calls([UInt64])
    }

    /// Any word of a name may begin with one of these: `assertEqual`, `andExpect`, `to_match_snapshot`.
    private static let stems: [[UInt8]] = [
        "assert", "expect", "xctassert", "xctfail", "xctunwrap", "verif", "should", "fail", "confirm", "check",
        "ensure",
        "raise", "warns", "panic", "fatal", "unwrap", "match", "measure", "must", "snapshot", "throw", "reject",
        "equal", "validate", "approv", "compare", "unreachable", "deprecated", "assum",
    ].map { Array($0.utf8) }
    /// These count only as the first word.
    private static let firstStems: [[UInt8]] = ["require", "issue", "error", "benchmark", "wait", "exec"].map {
        Array($0.utf8)
    }
    /// Bounds on what is kept of helpers.
    private static let rounds = 3
    private static let callsPerFunction = 48
    private static let mostHelpers = 100_000

    private var asserting: Set<UInt64> = []
    private var undecided: [(name: UInt64, calls: [UInt64])] = []

    /// Records the functions of a test file.
    /// - Parameter tests: these are no helpers, and are often named after what they test.
    mutating func addHelpers(in view: CodeView, tests: [TestCase]) {
        let tests = Set(tests.map { view.file.line(at: $0.offset) })
        let lineStarts = view.file.lineStarts
        for function in FunctionFinder.functions(in: view.file) {
            guard !(function.firstLine...function.lastLine).contains(where: { tests.contains($0) }) else { continue }
            let first = view.firstToken(from: Int(lineStarts[function.firstLine - 1]))
            let end =
                function.lastLine < lineStarts.count
                ? view.firstToken(from: Int(lineStarts[function.lastLine])) : view.count
            switch Self.summary(of: (first..<max(first, end)).dropFirst(3), in: view) {
            case .asserts: asserting.insert(ByteHash.of(function.name))
            case .calls(let calls):
                if !calls.isEmpty, undecided.count < Self.mostHelpers {
                    undecided.append((ByteHash.of(function.name), calls))
                }
            }
        }
    }

    /// Follows helpers that call other helpers. Call it after the last file.
    mutating func resolve() {
        for _ in 0..<Self.rounds {
            for helper in undecided where isAsserting(helper.calls) { asserting.insert(helper.name) }
        }
    }

    func isAsserting(_ calls: [UInt64]) -> Bool { calls.contains(where: asserting.contains) }

    static func summary(of tokens: Range<Int>, in view: CodeView) -> Summary {
        let silenced = IdleAssertion.silenced(in: tokens, of: view)
        var calls: Set<UInt64> = []
        var idleEnd = 0
        for position in tokens where position >= idleEnd && !silenced.contains(where: { $0.contains(position) }) {
            guard view.isName(position) else {
                // Rust's `?` fails a test that returns a `Result`.
                if view.file.language == .rust, view.symbol(position) == .question { return .asserts }
                continue
            }
            let name = view.bytes(position)
            if isAssertionName(name) || canFailTest(position, in: view) {
                guard let end = IdleAssertion.endIfAlwaysTrue(position, in: view) else { return .asserts }
                idleEnd = end
            } else if calls.count < callsPerFunction {
                calls.insert(name.reduce(ByteHash.start) { ByteHash.add($1, to: $0) })
            }
        }
        return .calls(Array(calls))
    }

    static func isAssertionName(_ name: ArraySlice<UInt8>) -> Bool {
        name.indices.contains { start in
            let isFirst = start == name.startIndex
            guard isFirst || name[start] &- 65 < 26 || name[start - 1] == UInt8(ascii: "_") else { return false }
            func begins(with stem: [UInt8]) -> Bool {
                Ascii.lowercased(name[start]) == stem[0] && name[start...].lazy.map(Ascii.lowercased).starts(with: stem)
            }
            return stems.contains(where: begins) || (isFirst && firstStems.contains(where: begins))
        }
    }

    /// The test's handle is passed on or asserted with, or a macro runs.
    private static func canFailTest(_ position: Int, in view: CodeView) -> Bool {
        let isArgument = [.openParenthesis, .comma, .colon].contains(view.symbol(position - 1))
        let isLast = [.comma, .closeParenthesis, .closeBrace].contains(view.symbol(position + 1))
        switch view.file.language {
        case .go:
            guard view.text(position) == "t" else { return false }
            // `t.Run(name, test)` with a named function.
            let runsOther =
                view.text(position + 2) == "Run"
                && view.partner(position + 3).map { view.symbol($0 - 1) != .closeBrace } == true
            return (isArgument && isLast) || runsOther
        case .javascript, .typescript:
            // AVA, tape and node:test assert through `t`. `done` receives errors, and a test fails unless it is called.
            // Testing Library's queries throw if nothing matches.
            let name = view.text(position)
            // A fluent chain such as `that(a).is.true()`.
            let isChained = view.symbol(position - 1) == .dot && view.symbol(position - 2) == .closeParenthesis
            if isChained, ["is", "to", "has", "have", "does"].contains(name) { return true }
            return
                (name == "t"
                && (view.symbol(position + 1) == .dot || (isArgument && view.symbol(position + 1) == .comma)))
                || name == "done" || name == "cy"
                || ["getBy", "findBy", "getAllBy"].contains(where: { name.hasPrefix($0) })
        case .rust:
            return view.symbol(position + 1) == .bang && view.partner(position + 2) != nil
                && !["println", "eprintln", "print", "dbg", "vec", "format"].contains(view.text(position))
        case .swift: return view.symbol(position) == .try
        default: return false
        }
    }
}

extension CodeView {
    /// The position of the first token that begins at a byte or behind it.
    func firstToken(from offset: Int) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if tokens[middle].start < offset { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

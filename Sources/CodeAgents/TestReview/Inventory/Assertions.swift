import AnalysisKit

/// Tells statements that can fail a test from others: by the words that assertion libraries use, and by the functions
/// of the tests that use such words themselves.
struct Assertions {
    private static let words: [[UInt8]] = [
        "assert", "expect", "xctassert", "xctfail", "xctunwrap", "verify", "should", "fail", "require", "confirm",
        "check",
        "ensure", "raises", "warns", "panic", "issue", "error", "fatal", "unwrap", "match", "measure",
    ].map { Array($0.utf8) }
    private static let rounds = 3

    private var helpers: Set<UInt64> = []

    /// - Parameters:
    ///   - views: the test files.
    ///   - tests: the names of the tests, which are often those of what they test.
    init(_ views: [CodeView], tests: [String], interrupt: Interrupt) throws(AgentError) {
        let tests = Set(tests.map { ByteHash.of($0) })
        var functions: [(name: UInt64, tokens: Range<Int>, view: CodeView)] = []
        for view in views {
            try interrupt.check()
            for function in FunctionFinder.functions(in: view.file) {
                let start = Int(view.file.lineStarts[function.firstLine - 1])
                let end =
                    function.lastLine < view.file.lineStarts.count
                    ? Int(view.file.lineStarts[function.lastLine]) : view.file.bytes.count
                let tokens = view.firstToken(from: start)..<view.firstToken(from: end)
                let name = ByteHash.of(function.name)
                if !tests.contains(name) { functions.append((name, tokens, view)) }
            }
        }
        // A helper may call another one.
        for _ in 0..<Self.rounds {
            try interrupt.check()
            let before = helpers.count
            for function in functions where !helpers.contains(function.name) {
                if contains(in: function.tokens.dropFirst(3), of: function.view) { helpers.insert(function.name) }
            }
            if helpers.count == before { break }
        }
    }

    /// True where some statement among the tokens can fail the test.
    func contains(in tokens: Range<Int>, of view: CodeView) -> Bool {
        let silenced = IdleAssertion.silenced(in: tokens, of: view)
        return tokens.contains { position in
            guard !silenced.contains(where: { $0.contains(position) }) else { return false }
            guard view.isName(position) else { return view.file.language == .go && isHandedOver(position, view) }
            let name = view.bytes(position)
            let isWord = Self.words.contains { word in
                name.count >= word.count && zip(name, word).allSatisfy { Ascii.lowercased($0) == $1 }
            }
            return isWord && !IdleAssertion.isAlwaysTrue(position, in: view)
                || helpers.contains(name.reduce(ByteHash.start) { ByteHash.add($1, to: $0) })
        }
    }

    /// `check(t, …)`: whoever gets the test can fail it.
    private func isHandedOver(_ position: Int, _ view: CodeView) -> Bool {
        view.symbol(position) == .openParenthesis && view.text(position + 1) == "t"
            && [.comma, .closeParenthesis].contains(view.symbol(position + 2))
            // `assert.True(t, true)`
            && !IdleAssertion.isAlwaysTrue(position - 3, in: view)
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

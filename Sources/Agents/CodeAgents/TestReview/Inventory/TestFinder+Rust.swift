import AnalysisKit

extension TestFinder {
    private static let rustAttributes: Set<String> = [
        "test", "rstest", "test_case", "test_matrix", "quickcheck", "proptest", "parameterized", "gtest",
    ]

    /// The macros of a file that expand to tests, each with the number of tests in its definition.
    static func testMacros(in file: SourceFile) -> [String: Int] {
        guard file.language == .rust, ByteSearch.contains("macro_rules", in: file.bytes) else { return [:] }
        let view = CodeView(file)
        var macros: [String: Int] = [:]
        var end = 0
        for position in 0..<view.count where position >= end && view.text(position) == "macro_rules" {
            end = view.skip(position + 3, before: view.count)
            // An invocation expands to one of the macro's rules.
            var next = position + 4
            while let arrow = view.first([.fatArrow], from: next, before: end) {
                next = view.skip(arrow + 1, before: end)
                var finder = TestFinder(view: view)
                finder.findRust(in: arrow..<next, macros: [:])
                guard !finder.found.isEmpty else { continue }
                macros.merge([view.text(position + 2): finder.found.count], uniquingKeysWith: min)
            }
        }
        return macros
    }

    /// Functions with a test attribute, and invocations of macros that expand to such functions.
    mutating func findRust(in range: Range<Int>, macros: [String: Int]) {
        var position = range.lowerBound
        while position < range.upperBound {
            if view.symbol(position) == .hash {
                position = readAttributedFunction(at: position)
            } else if view.isName(position), view.symbol(position + 1) == .bang {
                position = readMacro(at: position, macros: macros)
            } else {
                position += 1
            }
        }
    }

    /// - Returns: the position at which the search continues.
    private mutating func readAttributedFunction(at position: Int) -> Int {
        let (attributes, next) = attributes(from: position)
        guard attributes.keys.contains(where: { Self.rustAttributes.contains($0) || $0.hasSuffix("_test") }),
            attributes["template"] == nil,
            let function = view.first([.fn, .openBrace], from: next, before: min(view.count, next + 8)),
            view.symbol(function) == .fn, let body = braces(after: function + 2)
        else { return max(position + 1, next) }
        let checksResult = attributes["quickcheck"] != nil || attributes["test_case"]?.contains("=>") == true
        found.append(
            TestCase(
                framework: .cargo, name: view.text(function + 1), offset: view.tokens[function + 1].start, body: body,
                isSkipped: attributes["ignore"] != nil,
                hasExpectation: checksResult || attributes["should_panic"] != nil))
        return body.upperBound
    }

    /// - Returns: the position at which the search continues.
    private mutating func readMacro(at position: Int, macros: [String: Int]) -> Int {
        let name = view.text(position)
        if name == "macro_rules" { return view.skip(position + 3, before: view.count) }
        let open = position + 2
        guard let tests = name == "quickcheck" ? 1 : macros[name], let close = view.partner(open), close > open else {
            return open
        }
        // One invocation can list many cases, as `name: value` or as functions.
        var cases: [Int] = []
        var next = open + 1
        while next < close {
            let startsItem = next == open + 1 || [.comma, .semicolon].contains(view.symbol(next - 1))
            let isLabel = startsItem && [.colon, .fatArrow].contains(view.symbol(next + 1))
            if isLabel || view.symbol(next - 1) == .fn { cases.append(next) }
            next = view.skip(next, before: close)
        }
        for start in cases.isEmpty ? [position] : cases {
            let test = TestCase(
                framework: .cargo, name: view.text(start), offset: view.tokens[start].start, body: open..<close,
                hasExpectation: true)
            found += repeatElement(test, count: min(tests, max(0, Self.mostExpandedTests - found.count)))
        }
        return close
    }

    /// Bounds the memory for one file, because macros multiply.
    private static let mostExpandedTests = 100_000
}

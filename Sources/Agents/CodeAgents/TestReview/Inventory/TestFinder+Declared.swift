import AnalysisKit

extension TestFinder {
    /// Functions with `@Test`, and methods `test…()` where XCTest is imported.
    mutating func findSwift() {
        let hasXCTest = (0..<view.count).contains { view.symbol($0) == .import && view.text($0 + 1) == "XCTest" }
        var position = 0
        while position < view.count {
            if view.symbol(position) == .at {
                let (attributes, next) = attributes(from: position)
                if let arguments = attributes["Test"],
                    let function = view.first([.func, .openBrace], from: next, before: min(view.count, next + 8)),
                    view.symbol(function) == .func, let body = braces(after: function + 2)
                {
                    // `.disabled(if: …)` depends on the machine.
                    let isSkipped =
                        arguments.replacing(" ", with: "").contains(".disabled(") && !arguments.contains("if:")
                        && !isConditional(position...function)
                    found.append(
                        TestCase(
                            framework: .swiftTesting, name: view.text(function + 1),
                            offset: view.tokens[function + 1].start,
                            body: body, isSkipped: isSkipped))
                    position = body.upperBound
                    continue
                }
                position = max(position + 1, next)
                continue
            }
            if hasXCTest, view.symbol(position) == .func, view.text(position + 1).hasPrefix("test"),
                view.symbol(position + 3) == .closeParenthesis,
                ![.private, .static].contains(view.symbol(position - 1)),
                let body = braces(after: position + 4)
            {
                found.append(
                    TestCase(
                        framework: .xctest, name: view.text(position + 1), offset: view.tokens[position + 1].start,
                        body: body,
                        isSkipped: view.symbol(body.lowerBound) == .throw && view.text(body.lowerBound + 1) == "XCTSkip"
                            && !isConditional(body.lowerBound...body.lowerBound)
                    ))
                position = body.upperBound
                continue
            }
            position += 1
        }
    }

    /// A line such as `#if os(Linux)` stands among the tokens, or directly before them.
    private func isConditional(_ tokens: ClosedRange<Int>) -> Bool {
        let file = view.file
        let before = tokens.lowerBound > 0 ? view.tokens[tokens.lowerBound - 1].end : 0
        let all = file.firstToken(from: before)..<file.firstToken(from: view.tokens[tokens.upperBound].start)
        return all.contains { file.tokens[$0].kind == .directive }
    }

    /// The functions that pytest or unittest would collect: `test…` at the top of a test module or in a test class.
    mutating func findPython() {
        let isUnittest = (0..<view.count).contains { view.isName($0) && view.text($0) == "TestCase" }
        let fileName = view.file.fileName
        let isTestModule =
            fileName.hasPrefix("test") || fileName.hasSuffix("_test.py") || fileName.hasSuffix("_tests.py")
        var scopes: [(column: Int, collects: Bool, isSkipped: Bool)] = []
        var decorators: Set<String> = []
        var position = 0
        while position < view.count {
            defer { position = view.skip(position, before: view.count) }
            guard view.newlineBefore(position) else { continue }
            let column = view.indentation(position)
            while let last = scopes.last, column <= last.column { scopes.removeLast() }
            if view.symbol(position) == .at {
                var name = position + 1
                while view.symbol(name + 1) == .dot { name += 2 }
                decorators.insert(view.text(name))
                continue
            }
            let keyword = view.symbol(position) == .async ? position + 1 : position
            let name = view.text(keyword + 1)
            let isSkipped = decorators.contains("skip") || scopes.last?.isSkipped == true
            if view.symbol(keyword) == .class {
                let head = view.text((keyword + 1)..<view.skip(keyword + 2, before: view.count))
                scopes.append((column, scopes.last?.collects != false && head.contains("Test"), isSkipped))
            } else if view.symbol(keyword) == .def {
                if name.hasPrefix("test"), scopes.last?.collects ?? isTestModule,
                    decorators.isDisjoint(with: ["fixture", "property", "route"])
                {
                    found.append(
                        TestCase(
                            framework: isUnittest ? .unittest : .pytest, name: name,
                            offset: view.tokens[keyword + 1].start, body: pythonBody(of: keyword), isSkipped: isSkipped,
                            // Other decorators may check something themselves.
                            hasExpectation: !decorators.isSubset(of: ["parametrize", "asyncio", "skipif", "patch"])))
                }
                scopes.append((column, false, isSkipped))
            }
            decorators = []
        }
    }

    private func pythonBody(of keyword: Int) -> Range<Int> {
        let column = view.indentation(keyword)
        let head = view.skip(keyword + 2, before: view.count)
        let start = min(view.count, (view.first([.colon], from: head, before: min(view.count, head + 60)) ?? head) + 1)
        var next = start
        while next < view.count {
            if next > start, view.newlineBefore(next), view.indentation(next) <= column { break }
            next = view.skip(next, before: view.count)
        }
        return start..<next
    }

    /// `func TestName(t *testing.T)`.
    mutating func findGo() {
        guard view.file.path.hasSuffix("_test.go") else { return }
        for position in 0..<view.count where view.isName(position) {
            if let test = suiteMethod(at: position) ?? ginkgoSpec(at: position) { found.append(test) }
            guard view.symbol(position) == .func else { continue }
            let name = view.text(position + 1)
            guard name.hasPrefix("Test"), name != "TestMain", name.dropFirst(4).first?.isLowercase != true,
                view.symbol(position + 2) == .openParenthesis,
                view.partner(position + 2).map({ view.text($0 - 1) }) == "T", let body = braces(after: position + 2)
            else { continue }
            let first = body.lowerBound
            found.append(
                TestCase(
                    framework: .go, name: name, offset: view.tokens[position + 1].start, body: body,
                    isSkipped: view.symbol(first + 1) == .dot
                        && ["Skip", "Skipf", "SkipNow"].contains(view.text(first + 2))))
        }
    }

    /// `func (s *Suite) TestName()` of testify and gocheck, which assert through the suite's own methods.
    private func suiteMethod(at position: Int) -> TestCase? {
        guard view.symbol(position) == .func, let receiver = view.partner(position + 1),
            view.text(receiver + 1).hasPrefix("Test"), let close = view.partner(receiver + 2),
            close == receiver + 3 || view.text(close - 1) == "C", view.symbol(close + 1) == .openBrace,
            let body = braces(after: receiver + 2)
        else { return nil }
        return TestCase(
            framework: .go, name: view.text(receiver + 1), offset: view.tokens[receiver + 1].start, body: body,
            hasExpectation: !body.isEmpty)
    }

    /// Ginkgo's `It("name", func() { … })`.
    private func ginkgoSpec(at position: Int) -> TestCase? {
        guard view.kind(position + 2) == .string, let close = view.partner(position + 1), close > position else {
            return nil
        }
        let word = view.text(position)
        guard ["It", "FIt", "XIt", "PIt", "Specify"].contains(word) else { return nil }
        return TestCase(
            framework: .go, name: view.text(position + 2).unquoted ?? word, offset: view.tokens[position].start,
            body: (position + 3)..<close, isSkipped: word == "XIt" || word == "PIt", isFocused: word == "FIt")
    }

    /// Methods with `@Test` and its relatives.
    mutating func findJava() {
        var position = 0
        while position < view.count {
            guard view.symbol(position) == .at else {
                position += 1
                continue
            }
            let (attributes, next) = attributes(from: position)
            position = max(position + 1, next)
            let kinds = ["Test", "ParameterizedTest", "RepeatedTest", "Property", "TestFactory", "TestTemplate", "Theory"]
            guard let kind = kinds.first(where: { attributes[$0] != nil }),
                let list = view.first(
                    [.openParenthesis, .openBrace, .semicolon], from: next, before: min(view.count, next + 20)),
                view.symbol(list) == .openParenthesis, let body = braces(after: list)
            else { continue }
            found.append(
                TestCase(
                    framework: .junit, name: view.text(list - 1), offset: view.tokens[list - 1].start, body: body,
                    isSkipped: attributes["Disabled"] != nil || attributes["Ignore"] != nil,
                    hasExpectation: attributes[kind]?.contains("expected") == true || kind == "TestFactory"))
            position = body.upperBound
        }
        if found.isEmpty { findUnannotatedJava() }
    }

    /// JUnit 3 runs the methods `public void test…()` of a `TestCase`.
    private mutating func findUnannotatedJava() {
        guard (0..<view.count).contains(where: { view.text($0) == "extends" && view.text($0 + 1).hasSuffix("TestCase") })
        else { return }
        for name in 0..<view.count where view.symbol(name - 2) == .public && view.symbol(name - 1) == .void {
            guard view.text(name).hasPrefix("test"), view.partner(name + 1) == name + 2,
                let body = braces(after: name + 1)
            else { continue }
            found.append(
                TestCase(framework: .junit, name: view.text(name), offset: view.tokens[name].start, body: body))
        }
    }
}

import AnalysisKit

extension TestFinder {
    private static let groups: Set<String> = ["describe", "fdescribe", "xdescribe", "context", "suite"]
    private static let tests: Set<String> = ["test", "it", "fit", "xit", "xtest", "specify"]
    private static let modifiers: Set<String> = [
        "skip", "only", "each", "todo", "concurrent", "serial", "sequential", "parallel", "failing", "fails",
        "describe", "for", "skipIf", "runIf",
    ]
    /// Modifiers with arguments of their own, before those of the test.
    private static let calledModifiers: Set<String> = ["each", "for", "skipIf", "runIf"]
    private static let namespaces: Set<String> = ["Deno", "QUnit", "tap"]

    /// Calls such as `test('name', () => { … })`, with `.skip`, `.only` and `.each`.
    mutating func findScript(declared: TestCase.Framework?) {
        let framework = importedFramework() ?? declared ?? guessedFramework()
        for position in 0..<view.count where view.isName(position) {
            if view.symbol(position - 1) == .dot, !Self.namespaces.contains(view.text(position - 2)) { continue }
            let word = view.text(position)
            var isGroup = Self.groups.contains(word)
            guard isGroup || Self.tests.contains(word) else { continue }
            var next = position + 1
            var marks: Set<String> = []
            while view.symbol(next) == .dot, view.isName(next + 1) {
                marks.insert(view.text(next + 1))
                next += 2
            }
            // `test.step(…)`, `test.beforeEach(…)` and `context.set(…)` declare no test.
            guard marks.isSubset(of: Self.modifiers) else { continue }
            isGroup = isGroup || marks.contains("describe")
            // The table of `each` stands in brackets of its own, or in a template.
            if !marks.isDisjoint(with: Self.calledModifiers) { next = view.skip(next, before: view.count) }
            guard view.symbol(next) == .openParenthesis, let close = view.partner(next),
                [.string, .interpolation].contains(view.kind(next + 1)),
                marks.contains("todo") || hasCallback(next) || (word == "it" && next + 2 == close)
            else { continue }
            found.append(
                TestCase(
                    framework: framework, name: view.text(next + 1).unquoted ?? view.text(next + 1),
                    offset: view.tokens[position].start, body: (next + 2)..<max(next + 2, close),
                    isSkipped: word.hasPrefix("x") || marks.contains("skip") || (next + 2 == close && marks.isEmpty),
                    isFocused: word.hasPrefix("f") || marks.contains("only"),
                    hasExpectation: !marks.isDisjoint(with: ["todo", "failing", "fails"]) || !hasInlineCallback(next),
                    isGroup: isGroup))
        }
    }

    /// The last or second argument is a function or could name one.
    private func hasCallback(_ list: Int) -> Bool {
        hasInlineCallback(list)
            || view.parts(of: list, hasAngles: false).dropFirst().first.map { view.isName($0.lowerBound) } == true
                && (view.newlineBefore(list - 1) || view.symbol(list - 2) == .dot)
    }

    private func hasInlineCallback(_ list: Int) -> Bool {
        view.first([.fatArrow, .function], from: list + 1, before: view.partner(list) ?? list) != nil
    }

    private func importedFramework() -> TestCase.Framework? {
        for position in 0..<view.count where view.kind(position) == .string {
            guard view.symbol(position - 1) == .from || view.text(position - 2) == "require" else { continue }
            let module = view.text(position).unquoted
            if let package = ScriptFrameworks.packages.first(where: { $0.name == module }) { return package.framework }
        }
        return nil
    }

    private func guessedFramework() -> TestCase.Framework {
        let bytes = view.file.bytes
        if ["jest.", ").toBe(", ").toEqual("].contains(where: { ByteSearch.contains($0, in: bytes) }) { return .jest }
        return ByteSearch.contains("chai", in: bytes) ? .mocha : .script
    }
}

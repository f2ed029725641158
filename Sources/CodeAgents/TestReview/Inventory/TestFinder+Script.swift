import AnalysisKit

extension TestFinder {
    private static let groups: Set<String> = ["describe", "fdescribe", "xdescribe", "context", "suite"]
    private static let tests: Set<String> = ["test", "it", "fit", "xit", "xtest", "specify"]

    /// Calls such as `test('name', () => { … })`, with `.skip`, `.only` and `.each`.
    mutating func findScript() {
        let framework = scriptFramework()
        for position in 0..<view.count where view.isName(position) && view.symbol(position - 1) != .dot {
            let word = view.text(position)
            let isGroup = Self.groups.contains(word)
            guard isGroup || Self.tests.contains(word) else { continue }
            var next = position + 1
            var marks: Set<String> = []
            while view.symbol(next) == .dot, view.isName(next + 1) {
                marks.insert(view.text(next + 1))
                next += 2
            }
            // The table of `each` stands in brackets of its own, or in a template.
            if marks.contains("each") { next = view.skip(next, before: view.count) }
            guard view.symbol(next) == .openParenthesis, let close = view.partner(next),
                [.string, .interpolation].contains(view.kind(next + 1))
            else { continue }
            found.append(
                TestCase(
                    framework: framework, name: view.text(next + 1).unquoted ?? view.text(next + 1),
                    offset: view.tokens[position].start, body: (next + 2)..<max(next + 2, close),
                    isSkipped: word.hasPrefix("x") || marks.contains("skip"),
                    isFocused: word.hasPrefix("f") || marks.contains("only"), hasExpectation: marks.contains("todo"),
                    isGroup: isGroup))
        }
    }

    private func scriptFramework() -> TestCase.Framework {
        let known: [(String, TestCase.Framework)] = [
            ("vitest", .vitest), ("node:test", .nodeTest), ("mocha", .mocha), ("chai", .mocha),
            ("@playwright/test", .playwright),
        ]
        for position in 0..<view.count
        where view.kind(position) == .string && [.from, .openParenthesis].contains(view.symbol(position - 1)) {
            let module = view.text(position).unquoted
            if let framework = known.first(where: { $0.0 == module })?.1 { return framework }
        }
        return .jest
    }
}

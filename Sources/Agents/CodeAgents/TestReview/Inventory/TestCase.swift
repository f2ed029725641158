import AnalysisKit

/// One test as its source declares it.
struct TestCase: Sendable {
    enum Framework: String, Sendable, CaseIterable {
        case swiftTesting = "Swift Testing"
        case xctest = "XCTest"
        case pytest = "pytest"
        case unittest = "unittest"
        case jest = "Jest"
        case vitest = "Vitest"
        case mocha = "Mocha"
        case nodeTest = "node:test"
        case playwright = "Playwright"
        case jasmine = "Jasmine"
        case ava = "AVA"
        case tap = "tap"
        case bun = "bun test"
        case cypress = "Cypress"
        /// Neither the file nor a `package.json` names the framework.
        case script = "an unidentified JavaScript framework"
        case go = "go test"
        case junit = "JUnit"
        case cargo = "cargo test"
    }

    var framework: Framework
    var name: String
    /// Where it begins in its file, in bytes.
    var offset: Int
    /// Its statements, as positions in the file's `CodeView`.
    var body: Range<Int>
    /// Never runs, whatever the machine; a condition does not count.
    var isSkipped = false
    /// Keeps all others from running.
    var isFocused = false
    /// Its declaration says what must happen, such as an exception.
    var hasExpectation = false
    /// Holds tests and is none itself.
    var isGroup = false
}

/// Finds the tests of a file by the rules of the frameworks that its language's people use.
struct TestFinder {
    let view: CodeView
    var found: [TestCase] = []

    /// In the order of the file.
    /// - Parameter framework: the one that the file's `package.json` names.
    /// - Parameter macros: the project's `testMacros`.
    static func tests(in view: CodeView, framework: TestCase.Framework?, macros: [String: Int] = [:]) -> [TestCase] {
        var finder = TestFinder(view: view)
        switch view.file.language {
        case .swift: finder.findSwift()
        case .python: finder.findPython()
        case .javascript, .typescript: finder.findScript(declared: framework)
        case .go: finder.findGo()
        case .java: finder.findJava()
        case .rust: finder.findRust(in: 0..<view.count, macros: macros)
        default: break
        }
        return finder.found
    }

    /// The statements between the braces that open behind a position.
    func braces(after position: Int, within tokens: Int = 80) -> Range<Int>? {
        let end = min(view.count, view.skip(position, before: view.count) + tokens)
        guard let open = view.first([.openBrace, .semicolon, .closeBrace], from: position, before: end),
            view.symbol(open) == .openBrace, let close = view.partner(open)
        else { return nil }
        return (open + 1)..<max(open + 1, close)
    }

    /// A row of attributes or annotations: their names, each with the text of its arguments, and what stands behind.
    func attributes(from position: Int) -> (arguments: [String: String], next: Int) {
        var arguments: [String: String] = [:]
        var next = position
        while next < view.count {
            var name = next + 1
            var end: Int?
            if view.symbol(next) == .hash, view.symbol(name) == .openBracket {
                end = view.skip(name, before: view.count)
                name += 1
            } else if view.symbol(next) != .at {
                break
            }
            while [.dot, .pathSeparator].contains(view.symbol(name + 1)) { name += 2 }
            let list = name + 1
            let hasList = view.symbol(list) == .openParenthesis
            let behind = hasList ? view.skip(list, before: view.count) : list
            arguments[view.text(name)] = hasList ? view.text(list..<behind) : ""
            next = end ?? behind
        }
        return (arguments, next)
    }
}

extension SourceFile {
    /// Whether the file is test code by its path, or uses a test framework and declares tests.
    var isTestCode: Bool {
        if isTest { return true }
        let marks: [String] =
            switch language {
            case .swift: ["import XCTest", "import Testing"]
            case .java: ["junit.", "org.testng"]
            case .python: ["TestCase)"]
            case .javascript, .typescript: ["\ndescribe(", "\ntest(", "\nit(", "  it("]
            default: []
            }
        return marks.contains { ByteSearch.contains($0, in: bytes) }
            && !TestFinder.tests(in: CodeView(self), framework: nil).isEmpty
    }
}

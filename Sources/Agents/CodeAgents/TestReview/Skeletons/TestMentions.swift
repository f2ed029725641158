import AgentRuntime
import AnalysisKit

/// The names that the tests of a project use, and those that the rest of its code uses: in code, and in strings,
/// where something may be patched or called by name.
struct TestMentions {
    private var inTests: NameCounts
    private var inProduct: NameCounts
    /// The languages in which there are tests; TypeScript counts as JavaScript.
    private var languages: Set<Language> = []

    private static let callers: [String] = [
        ".vue", ".svelte", ".astro", ".html", ".tmpl", ".tpl", ".jinja", ".j2", ".jsp", ".xml", ".toml", ".cfg",
    ]

    /// Those of the target; where it has no tests, also those of its work tree: the tests of a part are often elsewhere.
    init(around sources: Sources) throws(AgentError) {
        let outside: [SourceFile] = try sources.files.contains(where: Self.holdsTests) ? [] : Self.testsOutside(sources)
        inTests = NameCounts(files: sources.files.count + outside.count)
        inProduct = NameCounts(files: sources.files.count)
        for file in sources.files + outside {
            try sources.interrupt.check()
            guard file.language.isProgramming else {
                // Templates and configuration call functions, too.
                if Self.callers.contains(where: { file.path.hasSuffix($0) }), file.role == .product {
                    take(0..<file.bytes.count, of: file.bytes, isTest: false)
                }
                continue
            }
            let tests = file.isTestCode ? 0 : file.inlineTestsOffset ?? .max
            if tests < .max { languages.insert(Self.family(file.language)) }
            take(file, testsFrom: tests)
        }
    }

    /// The test files in the rest of the target's work tree or, without git, beside the target in its project.
    static func testsOutside(_ sources: Sources) throws(AgentError) -> [SourceFile] {
        guard let path = sources.tree.path, let project = ProjectFolder(sources.tree),
            let workspace = try? Workspace(roots: [path.root])
        else { return [] }
        let withTests = project.directories.first { directory in
            ["test", "tests", "Tests", "spec", "__tests__"].contains {
                project.presence(of: $0, from: directory) == .present
            }
        }
        guard let top = GitLog.workTree(of: path) ?? withTests, top != path.real else { return [] }
        return try SourceReader.read(top, in: workspace, limits: sources.limits, interrupt: sources.interrupt).files
            .filter(holdsTests)
    }

    private static func holdsTests(_ file: SourceFile) -> Bool {
        file.language.isProgramming && (file.isTest || file.inlineTestsOffset != nil)
    }

    private static func family(_ language: Language) -> Language { language == .typescript ? .javascript : language }

    var isEmpty: Bool { languages.isEmpty }

    func hasTests(in language: Language) -> Bool { languages.contains(Self.family(language)) }

    func contains(_ name: String) -> Bool { inTests.count(Self.hash(name)) > 0 }

    /// Whether other code refers to a declared name, so that tests may reach it indirectly.
    func isUsedByProduct(_ name: String) -> Bool { inProduct.count(Self.hash(name)) > 1 }

    /// Names are counted without the `$` that JavaScript allows in them.
    private static func hash(_ name: String) -> UInt64 { ByteHash.of(String(name.split(separator: "$").last ?? "")) }

    private mutating func take(_ file: SourceFile, testsFrom tests: Int) {
        let bytes = file.bytes
        for token in file.tokens where token.kind == .name || token.isString {
            take(token.start..<token.end, of: bytes, isTest: token.start >= tests)
        }
    }

    private mutating func take(_ range: Range<Int>, of bytes: [UInt8], isTest: Bool) {
        var hash = ByteHash.start
        for position in range.lowerBound...range.upperBound {
            if position < range.upperBound, Ascii.isName(bytes[position]) {
                hash = ByteHash.add(bytes[position], to: hash)
            } else if hash != ByteHash.start {
                if isTest { inTests.add(hash) } else { inProduct.add(hash) }
                hash = ByteHash.start
            }
        }
    }
}

/// Counts names up to two, in a table of fixed size. A collision can only make a count too high.
private struct NameCounts {
    private var counters: [UInt8]

    init(files: Int) { counters = [UInt8](repeating: 0, count: min(32 << 20, max(16, files) << 14)) }

    private func slots(_ hash: UInt64) -> (Int, Int) {
        (Int(hash % UInt64(counters.count - 1)), Int((hash >> 29) % UInt64(counters.count - 1)))
    }

    mutating func add(_ hash: UInt64) {
        let (first, second) = slots(hash)
        let count = min(2, min(counters[first], counters[second]) + 1)
        counters[first] = max(counters[first], count)
        counters[second] = max(counters[second], count)
    }

    func count(_ hash: UInt64) -> UInt8 {
        let (first, second) = slots(hash)
        return min(counters[first], counters[second])
    }
}

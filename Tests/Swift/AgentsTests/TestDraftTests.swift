import Glibc
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Drafts of tests")
struct TestDraftTests {
    private static func program(_ name: String) -> String? {
        let path = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin"
        return path.split(separator: ":").map { "\($0)/\(name)" }.first { access($0, X_OK) == 0 }
    }

    private func drafts(_ files: [(String, String)]) async throws -> [String: String] {
        let folder = try TemporaryFolder()
        for (path, text) in files { try folder.write(path, text) }
        let artifacts = try await run(UntestedTool(), in: folder).artifacts
        return Dictionary(artifacts.map { ($0.name, $0.content) }, uniquingKeysWith: { first, _ in first })
    }

    /// Ends with an error where the compiler or interpreter refuses the text.
    private func check(_ text: String, named name: String, with program: String, _ arguments: [String]) throws {
        let folder = try TemporaryFolder()
        try folder.write(name, text)
        let output = try ToolProgram.run(
            "/bin/sh", ["-c", "cd '\(folder.path)' && '\(program)' \(arguments.joined(separator: " ")) \(name) 2>&1"],
            environment: ["PATH=/usr/bin:/bin", "HOME=\(folder.path)"], timeLimit: .seconds(60), outputLimit: 10_000,
            interrupt: Interrupt())
        #expect(output.status == 0, "\(String(decoding: output.bytes, as: UTF8.self))\n\(text)")
    }

    @Test("in Swift a draft calls the function with its labels, types and effects")
    func swift() async throws {
        let source = """
            import Dispatch

            public struct Parser {
                public enum Mode { case strict }
                public init() {}
                public func parse(_ text: String, mode: Mode, in scope: [Int] = []) async throws -> [String] { [] }
                public mutating func reset(to mode: Mode) {}
                public static func shared(for `default`: Int) -> Parser { Parser() }
                public func each(_ body: @escaping (Int) -> Void) {}
            }

            public func twice(_ value: Int) -> Int { 2 * value }
            """
        let draft = try #require(try await drafts([("Sources/Text/Parser.swift", source)])["ParserTests.swift"])
        #expect(
            draft == """
                import Dispatch
                import Testing

                @testable import Text

                /// Drafts for the public functions of Parser.swift that no test names. Each waits for its cases.
                @Suite("Parser")
                struct ParserTests {
                    @Test("Parser.parse(_:mode:in:)", .disabled("has no cases yet"))
                    func parserParse() async throws {
                        let cases: [(subject: Parser, text: String, mode: Parser.Mode, expected: [String])] = []
                        for (subject, text, mode, expected) in cases {
                            let result = try await subject.parse(text, mode: mode)
                            #expect(result == expected)
                        }
                    }

                    @Test("Parser.reset(to:)", .disabled("has no cases yet"))
                    func parserReset() {
                        let cases: [(subject: Parser, mode: Parser.Mode, isExpected: (Parser) -> Bool)] = []
                        for (subject, mode, isExpected) in cases {
                            var subject = subject
                            subject.reset(to: mode)
                            #expect(isExpected(subject))
                        }
                    }

                    @Test("Parser.shared(for:)", .disabled("has no cases yet"))
                    func parserShared() {
                        let cases: [(argument1: Int, isExpected: (Parser) -> Bool)] = []
                        for (argument1, isExpected) in cases {
                            let result = Parser.shared(for: argument1)
                            #expect(isExpected(result))
                        }
                    }

                    @Test("twice(_:)", .disabled("has no cases yet"))
                    func callsTwice() {
                        let cases: [(value: Int, expected: Int)] = []
                        for (value, expected) in cases {
                            let result = twice(value)
                            #expect(result == expected)
                        }
                    }
                }

                """)
        if let compiler = Self.program("swiftc") {
            try check(draft, named: "a.swift", with: compiler, ["-frontend", "-parse"])
        }
    }

    @Test("outside of `Sources` a Swift module is known from its project; where it is not, the reader is told")
    func modules() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "Package.swift",
            """
            let package = Package(name: "x", targets: [
                .target(name: "text-kit", dependencies: [.product(name: "Logging", package: "log")], path: "./lib/text"),
            ])
            """)
        try folder.write("App.xcodeproj/project.pbxproj", "// !$*UTF8*$!\n")
        for path in ["lib/text/Slug.swift", "App/Models/Cart.swift", "misc/Loose.swift"] {
            try folder.write(path, "public func load() -> Int { 1 }\n")
        }
        let evidence = try await run(UntestedTool(), in: folder)
        let drafts = Dictionary(uniqueKeysWithValues: evidence.artifacts.map { ($0.name, $0.content) })
        #expect(drafts.keys.sorted() == ["CartTests.swift", "SlugTests.swift"])
        #expect(drafts["SlugTests.swift"]?.contains("@testable import text_kit\n") == true)
        #expect(drafts["CartTests.swift"]?.contains("@testable import App\n") == true)
        #expect(drafts["CartTests.swift"]?.contains("let cases: [(Int)] = []\n") == true)
        #expect(
            evidence.notes.last
                == "No tests were drafted for 1 file whose module cannot be determined, such as misc/Loose.swift.")
    }

    @Test("drafts keep to their limits")
    func limits() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", "def a(): pass\ndef b(): pass\ndef c(): pass\n")
        var limits = Limits()
        limits.code.draftsPerFile = 2
        let draft = try #require(try await run(UntestedTool(), in: folder, limits: limits).artifacts.first?.content)
        #expect(draft.contains("def test_b(") && !draft.contains("def test_c("))
        limits.code.draftBytes = draft.utf8.count
        #expect(try await run(UntestedTool(), in: folder, limits: limits).artifacts.count == 1)
        limits.code.draftBytes -= 1
        #expect(try await run(UntestedTool(), in: folder, limits: limits).artifacts.isEmpty)
    }

    @Test("in Python, JavaScript, TypeScript and Go a draft is a table that waits for its rows")
    func others() async throws {
        let all = try await drafts([
            (
                "src/app/text.py",
                "class Reader:\n    async def read(self, path, *, limit): pass\n    @staticmethod\n    def kinds"
                    + "(): pass\n\ndef slug(text, expected, sep='-'): pass\n"
            ),
            ("lib/slug.js", "/** A. */\nfunction slug(text) { return text; }\nmodule.exports = { slug };\n"),
            (
                "web/cart.ts",
                "export default class Cart { sum(rate: number): number { return 1; } }\nexport const load = asyn"
                    + "c (id: string) => { return id; };\n"
            ),
            ("go.mod", "module example.org/a\n"),
            (
                "store/store.go",
                "package store\n\nimport (\n\t\"time\"\n\t\"os\"\n)\n\ntype Store struct{}\n\n"
                    + "func (s *Store) Wait(name string, limits ...time.Duration) (int, error) { os.Exit(1); return 0,"
                    + " nil }\n\nfunc Double(n int) int { return 2 * n }\n"
            ),
        ])
        let python = try #require(all["test_text.py"])
        #expect(python.contains("from app.text import Reader, slug"))
        #expect(
            python.contains(
                "def test_reader_read(subject, path, limit, expected):\n    assert asyncio.run(subject.read(path"
                    + ", limit=limit)) == expected"
            ))
        #expect(python.contains("assert slug(text, expected_value) == expected"))
        let script = try #require(all["slug.test.js"])
        #expect(script.contains("const { slug } = require('./slug');"))
        let typed = try #require(all["cart.test.ts"])
        #expect(typed.contains("import Cart, { load } from './cart';"))
        #expect(
            typed.contains(
                "const cases: [subject: Cart, args: Parameters<Cart['sum']>, expected: Awaited<ReturnType<Cart['"
                    + "sum']>>][] = [];"
            ))
        let go = try #require(all["store_test.go"])
        #expect(go.contains("import (\n\t\"reflect\"\n\t\"testing\"\n\t\"time\"\n)"))
        #expect(go.contains("got, err := test.subject.Wait(test.argument1, test.limits...)"))
        if let interpreter = Self.program("python3") {
            try check(python, named: "test_text.py", with: interpreter, ["-m", "py_compile"])
        }
        if let interpreter = Self.program("node") {
            try check(script, named: "slug.js", with: interpreter, ["--check"])
        }
        if let formatter = Self.program("gofmt") { try check(go, named: "a.go", with: formatter, ["-e"]) }
    }
}

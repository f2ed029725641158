import Glibc
import JSON
import PlantedFaults
import Synchronization
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import BuiltinAgents
@testable import CodeAgents

@Suite("Agent")
struct AgentTests {
    let agent = Agent(.codeAnalysis())

    private func context(
        _ folder: TemporaryFolder, reasoner: (any Reasoner)? = nil, limits: Limits = Limits(),
        deadline: ContinuousClock.Instant? = nil, progress: @escaping @Sendable (AgentProgress) -> Void = { _ in }
    ) throws -> AgentContext {
        AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient,
            reasoner: reasoner, limits: limits,
            deadline: deadline, progress: progress)
    }

    private func faulty() throws -> TemporaryFolder {
        let folder = try TemporaryFolder()
        try folder.write(CodeFaults.app)
        return folder
    }

    @Test("a folder with planted faults gives all of them, nothing else, and a report")
    func endToEnd() async throws {
        let folder = try faulty()
        let steps = Mutex<[AgentProgress]>([])
        let result = try await agent.run(
            AgentInput(target: "."), in: context(folder) { progress in steps.withLock { $0.append(progress) } })
        let score = DetectionScore(planted: CodeFaults.app.planted, found: Set(result.findings.map(Planted.init)))
        print("code_analysis: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.findings.map(\.severity) == result.findings.map(\.severity).sorted())
        #expect(result.success && result.provider == "builtin" && result.attempts.isEmpty)
        #expect(result.tools.map(\.name.rawValue).count == 8 && result.tools.allSatisfy(\.ok))
        #expect(result.findingCounts == [.critical: 1, .high: 1, .medium: 1, .low: 2, .info: 0])
        #expect(result.summary.contains("1 critical, 1 high, 1 medium and 2 minor findings"))
        #expect(result.summary.contains("app/config.py:1"))
        #expect(result.recommendations.first?.hasPrefix("Revoke the credential") == true)
        for text in [
            "# Code analysis", "## Overview", "app/main.py:26", "CWE-78", "| Python |", "## Recommendations",
        ] {
            #expect(result.output.contains(text), "\(text)")
        }
        #expect(!result.output.contains("Q3EGRZ7WPN5KTVB2"))

        let all = steps.withLock { $0 }
        #expect(all.map(\.percent) == all.map(\.percent).sorted())
        #expect(all.first == AgentProgress(percent: 0, step: "languages"))
        #expect(all.last == AgentProgress(percent: 100, step: "done"))
    }

    @Test("a clean project has no findings and says so")
    func clean() async throws {
        let folder = try TemporaryFolder()
        try folder.write("Package.swift", "import PackageDescription\nlet package = Package(name: \"x\")\n")
        try folder.write("Sources/x/x.swift", "/// Adds.\nfunc add(_ a: Int, _ b: Int) -> Int { a + b }\n")
        try folder.write("web/app.js", "export const double = (x) => { return 2 * x; };\n")
        let result = try await agent.run(AgentInput(target: "."), in: context(folder))
        #expect(result.findings.map(\.title) == [])
        #expect(result.summary.contains("; no findings."))
        #expect(result.recommendations.isEmpty && result.success)
    }

    @Test("the report shows few findings of one rule, and explains each rule once")
    func varied() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", (0..<40).map { "eval(x\($0))\n" }.joined() + "hashlib.md5(x)\n")
        let result = try await agent.run(AgentInput(target: "."), in: context(folder))
        #expect(result.output.split(separator: "**high**").count - 1 == 1)
        #expect(result.output.contains("Also at `a.py:2`, `a.py:3`."))
        #expect(result.output.contains("hashlib.md5(x)") && result.output.contains("and 37 more."))
        #expect(result.output.split(separator: "An attacker who controls part of the string can run code.").count == 2)
    }

    @Test("the report lists as many findings as it counts, or says how many more there are")
    func counted() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", String(repeating: "# TODO\n", count: 7) + "# FIXME\n")
        let output = try await agent.run(AgentInput(target: "."), in: context(folder)).output
        #expect(output.contains("**8 minor findings.**"))
        #expect(output.contains("\n4. **info**") && output.contains("and 4 more."))
    }

    @Test("equal input gives equal bytes, times aside")
    func deterministic() async throws {
        let folder = try faulty()
        var results: [[UInt8]] = []
        for _ in 0..<2 {
            var result = try await agent.run(AgentInput(target: "."), in: context(folder))
            result.durationSeconds = 0
            for index in result.tools.indices { result.tools[index].durationSeconds = 0 }
            results.append(result.json)
        }
        #expect(results[0] == results[1])
    }

    @Test("code that comes with the task is examined like a file")
    func inMemory() async throws {
        let folder = try TemporaryFolder()
        let code = "import pickle\n\ndef f(x):\n    return pickle.loads(x)\n"
        let named = try await agent.run(
            AgentInput(parameters: ["code": .string(code), "filename": "lib/load.py"]), in: context(folder))
        #expect(named.findings.map(Planted.init) == [Planted("dangerous.python.pickle", "lib/load.py", 4)])
        let told = try await agent.run(
            AgentInput(parameters: ["code": .string(code), "language": "Python"]), in: context(folder))
        #expect(told.findings.map(Planted.init) == [Planted("dangerous.python.pickle", "code.py", 4)])
        let guessed = try await agent.run(AgentInput(parameters: ["code": .string(code)]), in: context(folder))
        #expect(guessed.findings.map(\.rule) == ["dangerous.python.pickle"])
    }

    @Test(
        "code without a name keeps its faults, whatever language its words and strings suggest",
        arguments: [
            (
                "$q = $_GET[\"q\"];\neval($q);\nmysql_query(\"SELECT * FROM t WHERE a = '$q'\");",
                ["dangerous.php.eval", "dangerous.sql-building"], true
            ),
            (
                "class A { void f(String q) throws Exception {\n  Runtime.getRuntime().exec(\"sh -c \" + q);\n"
                    + "  st.executeQuery(\"SELECT * FROM t WHERE a = '\" + q + \"'\"); } }",
                ["dangerous.java.exec", "dangerous.sql-building"], true
            ),
            ("db.query(\"SELECT * FROM t WHERE id = \" + id)", ["dangerous.sql-building"], false),
            ("x = input()\neval(x)", ["dangerous.python.eval"], false),
        ] as [(String, Set<String>, Bool)])
    func guessedLanguage(code: String, rules: Set<String>, isRecognised: Bool) async throws {
        let result = try await agent.run(
            AgentInput(parameters: ["code": .string(code)]), in: context(TemporaryFolder()))
        #expect(Set(result.findings.map(\.rule)) == rules)
        #expect(result.qualityScore < 1 || isRecognised)
        #expect(result.notes.contains { $0.contains("was not recognised") } == !isRecognised)
    }

    @Test("where there is nothing to examine the result is no success and says why")
    func nothing() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.bin", bytes: [0, 1, 2])
        let result = try await agent.run(AgentInput(target: "."), in: context(folder))
        #expect(!result.success && result.qualityScore == 0)
        #expect(result.summary.hasPrefix("Nothing could be examined in `.`."))
    }

    @Test(
        "bad input is refused before any work, each field named",
        arguments: [
            (AgentInput(), ["target", "parameters.code"]),
            (AgentInput(target: "..", parameters: [:]), ["target"]),
            (AgentInput(target: "nothing", parameters: [:]), ["target"]),
            (AgentInput(target: ".", parameters: ["code": "x"]), ["target"]),
            (AgentInput(parameters: ["code": 1]), ["parameters.code"]),
            (AgentInput(parameters: ["code": .string(String(repeating: "x", count: Limits().codeBytes + 1))]), ["parameters.code"]),
            (AgentInput(target: ".", parameters: ["a": 1, "b": 2]), ["parameters.a", "parameters.b"]),
            (AgentInput(parameters: ["code": "x", "language": "klingon"]), ["parameters.language"]),
            (AgentInput(target: ".", parameters: ["max_complexity": 0]), ["parameters.max_complexity"]),
            (AgentInput(target: ".", parameters: ["max_complexity": "9"]), ["parameters.max_complexity"]),
            (AgentInput(target: String(repeating: "x", count: 5_000)), ["target"]),
        ])
    func validation(input: AgentInput, fields: [String]) async throws {
        let folder = try TemporaryFolder()
        let workspace = try Workspace(roots: [folder.path])
        #expect(agent.declaration.validate(input, in: workspace).map(\.field) == fields)
        await #expect {
            try await agent.run(input, in: context(folder))
        } throws: {
            if case .invalidInput(let errors) = $0 as? AgentError { errors.map(\.field) == fields } else { false }
        }
    }

    @Test("input at its limits is taken")
    func validationAtLimits() throws {
        let folder = try TemporaryFolder()
        let workspace = try Workspace(roots: [folder.path])
        let input = AgentInput(parameters: [
            "code": .string(String(repeating: "x", count: Limits().codeBytes)), "language": "SWIFT", "max_complexity": 1_000,
            "max_function_lines": 1,
        ])
        #expect(agent.declaration.validate(input, in: workspace) == [])
    }

    @Test("cancelling and deadlines end a run with their own errors")
    func interrupted() async throws {
        let folder = try faulty()
        await #expect(throws: AgentError.deadlineExceeded) {
            try await agent.run(AgentInput(target: "."), in: context(folder, deadline: ContinuousClock.now))
        }
        // Cancelled from inside, at the third tool, so that some of the work is done.
        let running = Mutex<Task<AgentResult, any Error>?>(nil)
        let cancelling = try context(folder) { progress in
            if progress.step == "duplication" { running.withLock { $0?.cancel() } }
        }
        let gate = AsyncStream<Void>.makeStream()
        let task = Task<AgentResult, any Error> {
            for await _ in gate.stream { break }
            return try await agent.run(AgentInput(target: "."), in: cancelling)
        }
        running.withLock { $0 = task }
        gate.continuation.yield()
        await #expect(throws: AgentError.cancelled) { try await task.value }
    }

    @Test("a tool that fails costs quality and is named, the others go on")
    func failingTool() async throws {
        struct Failing: Tool {
            let name: ToolName = "failing"
            let summary = "Fails."
            let inputSchema: JSONValue = [:]
            func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
                throw TestFailure("out of luck")
            }
        }
        let folder = try faulty()
        var declaration = AgentDeclaration.codeAnalysis()
        let whole = try await Agent(declaration).run(AgentInput(target: "."), in: context(folder))
        declaration.tools.append(Failing())
        let result = try await Agent(declaration).run(AgentInput(target: "."), in: context(folder))
        #expect(result.tools.last?.ok == false && result.tools.last?.error == "out of luck")
        #expect(result.success && result.qualityScore < whole.qualityScore)
        #expect(result.output.contains("The tool failing failed: out of luck"))
        declaration.tools = [Failing()]
        let hopeless = try await Agent(declaration).run(AgentInput(target: "."), in: context(folder))
        #expect(!hopeless.success)
    }

    @Test("the project's own sources are examined end to end")
    func ownSources() async throws {
        // The sources may be reached through links; the workspace knows real paths only.
        let real = try #require(realpath(#filePath, nil))
        defer { free(real) }
        let root = String(cString: real).split(separator: "/").dropLast(4).joined(separator: "/")
        let workspace = try Workspace(roots: ["/\(root)"])
        let result = try await agent.run(
            AgentInput(target: "Sources"),
            in: AgentContext(workspace: workspace, threads: testThreads, client: testClient))
        let failedTools = result.tools.filter { !$0.ok }
        #expect(result.success && failedTools.isEmpty, "\(failedTools)")
        #expect(result.summary.contains("Swift"))
        let secrets = result.findings.filter { $0.rule.hasPrefix("secret.") }
        #expect(secrets.isEmpty, "\(secrets)")
        #expect(result.json.count <= Limits().resultBytes)
    }
}

@Suite("Catalog")
struct CatalogTests {
    @Test("task types lead to agents, unknown ones to none")
    func routes() {
        let catalog = AgentCatalog.builtIn()
        let routes: [(TaskType, AgentID)] = [
            ("api_design", "api_agent"), ("api_review", "api_agent"), ("code_analysis", "code_analysis"),
            ("code_review", "code_analysis"), ("data_analysis", "data_agent"), ("deployment", "deployment_agent"),
            ("documentation", "documentation_agent"), ("integration", "integration_agent"),
            ("intelligence_gathering", "intelligence_gathering"), ("monitoring", "monitoring_agent"),
            ("osint_investigation", "intelligence_gathering"),
            ("performance_analysis", "performance_agent"), ("research", "research_agent"),
            ("security_audit", "security_expert"), ("security_scan", "security_expert"),
            ("test_generation", "testing_agent"), ("testing", "testing_agent"),
            ("vulnerability_assessment", "security_expert"),
        ]
        for (type, agent) in routes { #expect(catalog.agents(for: type) == [agent]) }
        #expect(catalog.taskTypes == routes.map(\.0) && catalog.agents(for: "astrology").isEmpty)
        #expect(catalog.agent("code_analysis")?.name == "Code analysis")
        #expect(catalog.agent("nobody") == nil)
    }

    @Test("tools of one agent have different names and a schema")
    func tools() {
        for declaration in AgentCatalog.builtIn().declarations {
            #expect(Set(declaration.tools.map(\.name)).count == declaration.tools.count)
            for tool in declaration.tools { #expect(tool.inputSchema["type"] == "object") }
        }
    }
}

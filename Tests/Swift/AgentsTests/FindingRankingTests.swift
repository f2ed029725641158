import Testing

@testable import AgentRuntime
@testable import AnalysisKit

/// Runs an agent over a directory, without a model.
func run(
    _ agent: AgentDeclaration, _ input: AgentInput = AgentInput(target: "."), in folder: TemporaryFolder,
    limits: Limits = Limits()
) async throws -> AgentResult {
    let workspace: Workspace = try Workspace(roots: [folder.path])
    return try await Agent(agent).run(
        input, in: AgentContext(workspace: workspace, threads: testThreads, client: testClient, limits: limits))
}

extension AgentDeclaration {
    /// An agent that reports each line with `BAD` as a high finding.
    static let marker: AgentDeclaration = AgentDeclaration(
        id: "marker", name: "Marker", description: "", taskTypes: ["marker"], tools: [MarkerTool()], prompt: "",
        target: [.workspacePath], parameters: [], needsOneOf: ["target"])
}

private struct MarkerTool: SourceTool {
    let name: ToolName = "marker"
    let summary: String = "Finds BAD."

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let rule: Rule = Rule(
            id: "marker.bad", severity: .high, certainty: .measured, title: "Bad", description: "", remediation: "Fix.")
        var evidence: Evidence = sources.evidence(name)
        let findings: [Finding] = sources.files.flatMap { file in
            file.lineStarts.indices.filter { ByteSearch.contains("BAD", in: file.lineBytes($0 + 1)) }
                .map { file.finding(rule, at: Int(file.lineStarts[$0]), limits: sources.limits) }
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        return evidence
    }
}

@Suite("Roles and ranking")
struct FindingRankingTests {
    @Test(
        "a path gives a file its role",
        arguments: [
            (FileRole.product, ["src/app.py", "contests/a.go", "src/main/java/com/example/demo/App.java"]),
            (.product, ["Cargo.lock", "requirements.txt", "spec/openapi.yaml", ".github/workflows/test.yml"]),
            (.product, ["src/Latest.java", "build/Dockerfile", "history.py"]),
            (.test, ["a/b_test.go", "test_a.py", "a.spec.ts", "Shop.Tests/A.cs", "src/test/java/A.java", "spec/a.rb"]),
            (.example, ["examples/a.py", ".env.example", "config.sample.yml"]),
            (.documentation, ["README", "docs/conf.py", "a/guide.rst"]),
            (.generated, ["gradlew", "mvnw.cmd", "web/app.min.js", "api/a.pb.go", "dist/a.js"]),
            (.vendored, ["third_party/x/test/a.c", "static/jquery-3.7.1.js", "deps/lua/a.c"]),
        ])
    func paths(role: FileRole, paths: [String]) {
        for path in paths { #expect(FileRole(path: path) == role, "\(path)") }
    }

    @Test("content marks generated and copied code, but not lock files, logs or strings")
    func content() {
        let mark: String = "@" + "generated"
        #expect(file("a.go", "// \(mark)\npackage a\n").role == .generated)
        #expect(file("a.js", String(repeating: "a=1;", count: 1_000)).role == .generated)
        #expect(file("a.js", "/*! Widget v2.1.0 | MIT */\nvar a;\n").role == .vendored)
        #expect(file("Cargo.lock", "# \(mark)\n").role == .product)
        #expect(file("a.json", String(repeating: "[1],", count: 1_000)).role == .product)
        #expect(file("a.py", "mark = '\(mark)'\n").role == .product)
    }

    @Test("findings outside product code are capped and come last, wherever the target lies")
    func ranking() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        for path in ["a_test.go", "docs/a.md", "gradlew", "z.go"] { try folder.write("tests/shop/\(path)", "BAD\n") }
        let result: AgentResult = try await run(.marker, AgentInput(target: "tests/shop"), in: folder)
        #expect(result.findings.map(\.role) == [.product, .test, .documentation, .generated])
        #expect(result.findings.map(\.severity) == [.high, .medium, .medium, .medium])
        #expect(result.summary.hasSuffix("Most urgent: Bad at tests/shop/z.go:1."))
        #expect(result.output.contains("1 more finding of `marker.bad`"))
    }

    @Test("a finding outside product code is never the most urgent")
    func nothingUrgent() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("examples/a.py", "BAD\n")
        let result: AgentResult = try await run(.marker, in: folder)
        #expect(result.findings.count == 1 && !result.summary.contains("urgent"))
    }

    private func finding(_ rule: String, _ severity: Severity, line: Int = 1) -> Finding {
        Finding(
            id: "", rule: rule, severity: severity, certainty: .likely, title: "", description: "",
            location: Location(path: "a", line: line), evidence: "", remediation: "")
    }

    @Test("rules about tests and documentation keep their severity there")
    func subject() {
        for (rule, role) in [("test.focused", FileRole.test), ("markdown.dead-link", .documentation)] {
            var found: Finding = finding(rule, .high)
            found.assign(role)
            #expect(found.severity == .high && found.isRelevant)
            found.assign(.vendored)
            #expect(found.severity == .medium && !found.isRelevant)
        }
    }

    @Test("repeats of a rule follow the first findings of the other rules")
    func repeats() {
        let findings: [Finding] =
            (1...5).map { finding("a", .high, line: $0) } + [finding("b", .low), finding("c", .info)]
        #expect(Finding.ranked(findings).map(\.rule) == ["a", "a", "a", "b", "a", "a", "c"])
    }

    @Test("all findings are available beside the cut list")
    func allFindings() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", String(repeating: "BAD\n", count: 3_000))
        let result: AgentResult = try await run(.marker, in: folder)
        #expect(result.allFindings.count == 3_000 && Set(result.allFindings.map(\.fingerprint)).count == 3_000)
        #expect(result.findings.count + result.omittedFindings == 3_000 && result.json.count <= Limits().resultBytes)
    }

    @Test("a worker frame carries the most findings that a tool may report, and counts what does not fit")
    func workerFrame() throws {
        let count: Int = Limits().findingsPerTool
        for (evidenceBytes, fits) in [(Limits().evidenceTextBytes, true), (2_000, false)] {
            var sent: Evidence = .nothingToDo("marker")
            var long: Finding = finding("a", .low)
            long.description = String(repeating: "d", count: 2_000)
            long.evidence = String(repeating: "e", count: evidenceBytes)
            (long.role, long.fingerprint) = (.test, "0123456789abcdef")
            sent.findings = [Finding](repeating: long, count: count)
            (sent.uncheckedParts, sent.suppressedIDs, sent.input) = (["x"], ["y"], ResultCoverage(filesRead: 2))
            var bytes: [UInt8] = []
            sent.pack(into: &bytes)
            var reader: PackedReader = PackedReader(bytes)
            let received: Evidence = try Evidence(unpacking: &reader)
            let isEqual: Bool = received == sent
            #expect(bytes.count < FrameReader.limitBytes && isEqual == fits)
            #expect(received.findings.count + (received.omitted[.low] ?? 0) == count)
        }
    }
}

import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents
@testable import WebAgents

@Suite("Results")
struct ResultTests {
    private func finding(_ number: Int, _ severity: Severity = .low, evidence: String = "x = 1") -> Finding {
        Finding(
            id: "rule-\(number)", rule: "rule", severity: severity, certainty: .measured, title: "title \(number)",
            description: "description", location: Location(path: "a/b.swift", line: number), evidence: evidence,
            remediation: "do", cwe: "CWE-1")
    }

    private func result(_ findings: [Finding], output: String = "report") -> AgentResult {
        AgentResult(
            success: true, output: output, summary: "summary", findings: findings, omittedFindings: 0,
            findingCounts: [.low: findings.count], recommendations: ["a"], artifacts: [], qualityScore: 0.5,
            confidence: 0.25, durationSeconds: 1.5, provider: "builtin", model: "synthesiser",
            tokens: TokenCount(input: 1, output: 2),
            costMicroUSD: 1_234_567, tools: [ToolRun(name: "t", ok: true, durationSeconds: 0.5)],
            attempts: [ProviderAttempt(provider: "p", outcome: "timeout", elapsedMilliseconds: 20, error: "e")],
            safety: SafetyReport(flags: ["f"]))
    }

    @Test("the JSON form has the contract's names and is read back equal")
    func json() throws {
        let original = result([finding(1)])
        let bytes = original.json
        #expect(try AgentJSON.decode(AgentResult.self, from: bytes) == original)
        var full = result(saying: "say \"\\\u{1}\n\u{7F}é\"")
        full.findings[0].location.pointer = "/a"
        full.findings[0].cwe = nil
        full.findingCounts = [.critical: 1, .info: 2]
        full.tools[0].isTemporary = true
        full.attempts[0].tokens = TokenCount(input: 3, output: 4)
        full.attempts[0].costUSD = 0.000001
        #expect(try AgentJSON.decode(AgentResult.self, from: full.json) == full)
        let json = try AgentJSON.decode(JSONValue.self, from: bytes)
        for name in AgentResult.schema["required"]?.arrayValue?.compactMap(\.stringValue) ?? [] {
            #expect(json[name] != nil, "\(name)")
        }
        #expect(json["cost_usd"] == 1.234567)
        #expect(json["tools"]?.arrayValue?.first?["duration_seconds"] == 0.5)
        #expect(json["attempts"]?.arrayValue?.first?["elapsed_ms"] == 20)
        #expect(json["findings"]?.arrayValue?.first?["location"]?["line"] == 1)
        #expect(json["finding_counts"]?["low"] == 1)
    }

    @Test("what is written fits the schema that the contract has for it")
    func schema() throws {
        let schema = String(decoding: try AgentJSON.encode(AgentResult.schema), as: UTF8.self)
        let document = try APIDocument(
            text: """
                {"openapi": "3.1.0", "info": {"title": "t", "version": "1"}, "paths": {},
                "components": {"schemas": {"Result": \(schema)}}}
                """)
        let form = try #require(document.root[path: "components", "schemas", "Result"])
        var checker = SchemaChecker(document, limits: Limits())
        let written = try AgentJSON.decode(JSONValue.self, from: result(saying: "é").json)
        let problems = checker.problems(of: written, against: form)
        #expect(problems.isEmpty, "\(problems)")
        let problemsOfAnother = checker.problems(of: ["success": "yes"], against: form)
        #expect(!problemsOfAnother.isEmpty)
    }

    @Test(
        "whatever the findings, the encoded result keeps to its bytes, and the worst are kept",
        arguments: [
            0, 1, 50, 200, 1_000, 5_000,
        ])
    func budget(count: Int) throws {
        let limits = Limits()
        let findings = Finding.ranked((0..<count).map { finding($0, $0 % 10 == 0 ? .critical : .low) })
        let fitted = result(findings).fitted(to: limits)
        #expect(fitted.json.count <= limits.resultBytes)
        #expect(fitted.findings.count + fitted.omittedFindings == count)
        #expect(fitted.findings == Array(findings.prefix(fitted.findings.count)))
        if count <= 50 { #expect(fitted.omittedFindings == 0) }
        // No room is wasted: one more finding would not have fitted.
        if fitted.omittedFindings > 0 {
            var fuller = fitted
            fuller.findings.append(findings[fitted.findings.count])
            #expect(fuller.json.count > limits.resultBytes - 32)
        }
    }

    @Test("texts that grow when encoded are cut until the result fits")
    func escapedText() throws {
        var limits = Limits()
        limits.resultBytes = 20_000
        let fitted = result([finding(1, .critical)], output: String(repeating: "\"\n", count: 50_000)).fitted(
            to: limits)
        #expect(fitted.json.count <= limits.resultBytes)
    }

    /// A result that says the same everywhere.
    private func result(saying text: String) -> AgentResult {
        var result = result([finding(1, evidence: text)], output: text)
        result.findings[0].location.path = text
        (result.summary, result.recommendations, result.notes) = (text, [text], [text])
        result.artifacts = [Artifact("a", mediaType: "text/plain", content: text)]
        result.tools[0].error = text
        result.attempts[0].error = text
        return result
    }

    @Test("what may not be kept is taken out of every text of a result")
    func redaction() throws {
        var result = result(saying: "ask Zaphod")
        result.findings[0].location.pointer = "/ask Zaphod"
        let redacted = result.redacted { $0.replacing("Zaphod", with: "[NAME]") }
        let json = String(decoding: redacted.json, as: UTF8.self)
        #expect(json.ranges(of: "ask [NAME]").count == 10 && !json.contains("Zaphod"))
    }

    @Test("no text of a result has control characters but tabs and the ends of lines, whatever was read")
    func controlCharacters() throws {
        let result = result(saying: "a\u{0}\u{1B}[2J\u{202E}b\tc\nd")
        let json = String(decoding: result.fitted(to: Limits()).json, as: UTF8.self)
        #expect(!json.contains("\\u00") && !json.contains("\u{202E}"))
        #expect(json.ranges(of: "a[2Jb\\tc\\nd").count == 9)
    }

    @Test("a report of any length begins with what to be careful with, and ends with what was made")
    func frame() {
        let limits = Limits()
        var long = result([], output: String(repeating: "line\n", count: 10_000))
        long.safety.flags = ["prompt_injection_suspected"]
        long.artifacts = [
            Artifact("openapi.yaml", mediaType: "application/yaml", content: "openapi: 3.1.0\n"),
            Artifact(
                "big.md", mediaType: "text/markdown", content: String(repeating: "x", count: limits.artifactBytes)),
        ]
        let output = long.fitted(to: limits).output
        #expect(output.utf8.count <= limits.reportBytes)
        #expect(output.hasPrefix("**Warning:**\n\n- The input contains text that reads like an instruction"))
        #expect(
            output.hasSuffix(
                "## Generated files\n\n- `openapi.yaml` (application/yaml, 15 bytes)\n- too large for this result: `big.md`\n"
            ))
    }

    @Test("a text is cut between characters and marked")
    func cut() {
        #expect("héllo".shortened(toBytes: 6) == "héllo")
        #expect("héllo wörld".shortened(toBytes: 5) == "h…")
        #expect("abc".shortened(toBytes: 2) == "")
        #expect("one\ntwo\nthree".shortened(toBytes: 12, atLine: true).isEmpty)
        #expect(
            "one\ntwo\n\(String(repeating: "x", count: 50))".shortened(toBytes: 40, atLine: true)
                == "one\ntwo\n\n… (cut)\n")
        for limit in 0..<40 { #expect("ééééééééééééééééééé\n".shortened(toBytes: limit).utf8.count <= limit) }
    }

    @Test("the run's limit on findings of a tool counts the rest by severity")
    func perTool() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", String(repeating: "eval(x)\n", count: 30) + String(repeating: "# TODO\n", count: 10))
        var limits = Limits()
        limits.findingsPerTool = 20
        let evidence = try await run(DangerousCallsTool(), in: folder, limits: limits)
        #expect(evidence.findings.count == 20 && evidence.omitted == [.high: 10])
        let result = try await Agent(.codeAnalysis()).run(
            AgentInput(target: "."),
            in: AgentContext(
                workspace: Workspace(roots: [folder.path]), threads: testThreads, client: testClient, limits: limits))
        #expect(result.omittedFindings == 10)
        #expect(result.findingCounts[.high] == 30 && result.findingCounts[.info] == 10)
    }
}

@Suite("Places")
struct LocationTests {
    @Test(
        "a place is written as people find it: with a line only where it has lines",
        arguments: [
            (Location(path: "a/b.swift", line: 1), "a/b.swift:1"),
            (Location(path: "http://127.0.0.1:7900/", line: 1, pointer: ""), "http://127.0.0.1:7900/"),
            (Location(path: "http://a.test/metrics", line: 1), "http://a.test/metrics"),
            (Location(path: "http://a.test/robots.txt", line: 5, pointer: ""), "http://a.test/robots.txt:5"),
            (Location(path: "a.test", line: 1, pointer: ""), "a.test"),
            (Location(path: "openapi.json", line: 1, pointer: "/paths/~1a/get"), "openapi.json#/paths/~1a/get"),
        ])
    func text(location: Location, expected: String) { #expect("\(location)" == expected) }
}

@Suite("Safe Markdown")
struct SafeMarkdownTests {
    @Test(
        "text from outside cannot become markup",
        arguments: [
            ("<img src=x onerror=y>", "&lt;img src=x onerror=y&gt;"), ("a|b", "a\\|b"),
            ("[x](http://e)", "\\[x\\](http://e)"),
            ("a\nb", "a b"), ("`x`", "\\`x\\`"), ("snake_case", "snake_case"), ("a\u{202E}b\u{0}", "ab"),
        ])
    func text(input: String, expected: String) { #expect(SafeMarkdown.text(input) == expected) }

    @Test(
        "code stays code, whatever marks it contains",
        arguments: [
            ("let x = 1", "`let x = 1`"), ("a `b` c", "``a `b` c``"), ("`", "`` ` ``"), ("", "``` ```"),
        ])
    func code(input: String, expected: String) { #expect(SafeMarkdown.code(input) == expected) }
}

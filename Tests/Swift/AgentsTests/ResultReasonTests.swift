import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents
@testable import OpsAgents

@Suite("Reasons for refusals and partial results")
struct ResultReasonTests {
    @Test("comments before a JSON document are skipped", arguments: ["// a\n// b\n", "/* a\n[ */ ", "# a\r\n"])
    func leadingComments(comment: String) throws {
        #expect(try table(comment + #"{"rows": [{"n": 1}, {"n": 2}]}"#, .json).rows == 2)
    }

    @Test(
        "a refusal names the line and the cause, and no tool",
        arguments: [
            ("[{\"a\": 1},\n]", "line 2 is not valid JSON: a trailing comma"),
            ("[\n// b c\n{\"a\": 1}]", "line 2 is not valid JSON: comments"),
            ("[{\"a\": 1,\n\n'b': 2}]", "line 3 is not valid JSON: strings need double quotes"),
            ("[{\"a\": 1}\n{\"a\": 2}]", "line 2 is not valid JSON: expected a comma"),
            ("{\nrows: [{}]}", "line 2 is not valid JSON: expected a key"),
            ("<html>", "line 1 is not valid JSON: expected a value, found '<'"),
            ("[{\"a\": 1}, {\"a", "the text ends before"), ("{\"a\": [1, true], \"b\": {}}", "is an object with no"),
            ("{\n\"a\": 1}\n{\n\"a\": 2}", "several objects"), ("12", "a single value"),
        ])
    func refusal(text: String, cause: String) async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.json", text)
        let result = try await run(.data(), AgentInput(target: "a.json"), in: folder)
        #expect(!result.success && result.summary.contains(cause), "\(result.summary)")
        #expect(!result.summary.contains("outliers") && !result.output.contains("outliers"))
    }

    @Test("scripts, SQL and the absence of a history do not make a result partial")
    func complete() async throws {
        let folder = try TemporaryFolder()
        for (path, text) in ["a.go": "package a\n", "b.sh": "ls\n", "c.sql": "SELECT 1;\n"] {
            try folder.write(path, text)
        }
        #expect(try await run(.codeAnalysis(), in: folder).coverage?.checksNotRun == [])
    }

    @Test("input that several tools cannot parse is named once")
    func unparsed() async throws {
        let folder = try TemporaryFolder()
        try folder.write("Dockerfile", "FROM a:1\nEXPOSE 80\n")
        try folder.write("compose.yaml", "services: a: b\n")
        try folder.write("a.jsonl", "{\"n\": 1}\nbroken\n")
        let deployment = try await run(.deployment(), in: folder)
        #expect(deployment.coverage?.checksNotRun == ["compose.yaml (parsing failed at line 1)"])
        let data = try await run(.data(), in: folder)
        #expect(data.coverage?.checksNotRun == ["1 row without a JSON object, from line 2"])
    }

    @Test("a gap that a tool explains in a note is reported with that note")
    func notedGap() {
        var evidence = Evidence(tool: "server", headline: "", coverage: Coverage(examined: 3, seen: 4))
        evidence.notes = ["rules: status 403."]
        let coverage = ResultCoverage(evidence: [evidence], runs: [])
        #expect(coverage.checksNotRun == ["25 % of the input of server (rules: status 403)"])
    }
}

import Testing

@testable import AgentRuntime
@testable import AnalysisKit

@Suite("Fingerprints and suppression")
struct SuppressionTests {
    @Test("a fingerprint survives moved lines and another location of the tree")
    func fingerprints() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("one/src/a.py", "BAD(1)\nBAD(2)\nBAD(2)\n")
        try folder.write("x/two/src/a.py", "\n\nif a:\n    BAD(1)\nBAD(2)\n\nBAD(2)\n")
        let one: [Finding] = try await run(.marker, AgentInput(target: "one"), in: folder).findings
        let two: [Finding] = try await run(.marker, AgentInput(target: "\(folder.path)/x/two/"), in: folder).findings
        #expect(one.map(\.fingerprint) == two.map(\.fingerprint))
        #expect(Set(one.map(\.fingerprint)).count == 3 && one.allSatisfy { $0.fingerprint.count == 16 })
    }

    @Test("locations in the evidence do not change a fingerprint, but an advisory's id does")
    func evidence() {
        func fingerprint(_ evidence: String, title: String = "", prefix: String = "") -> String {
            var findings: [Finding] = [
                Finding(
                    id: "", rule: "r", severity: .low, certainty: .likely, title: title, description: "",
                    location: Location(path: "a", line: 1), evidence: evidence, remediation: "")
            ]
            Finding.fingerprint(&findings, prefix: prefix) { $0 }
            return findings[0].fingerprint
        }
        #expect(fingerprint("as x/b.py:3, line 4", prefix: "x/") == fingerprint("as b.py:17, line 90"))
        #expect(fingerprint("a", title: "CVE-2020-1 in a") != fingerprint("a", title: "CVE-2020-2 in a"))
    }

    @Test("a baseline hides known findings and counts them")
    func baseline() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", "BAD(1)\n")
        let known: Set<String> = Set(try await run(.marker, in: folder).allFindings.map(\.fingerprint))
        try folder.write("a.py", "BAD(0)\nBAD(1)\n")
        let result: AgentResult = try await run(.marker, AgentInput(target: ".", baseline: known), in: folder)
        #expect(result.findings.map(\.evidence) == ["BAD(0)"] && result.findingCounts[.high] == 1)
        #expect(result.baselineFindings == 1 && result.output.contains("(1 in the baseline)"))
    }

    @Test(
        "a comment suppresses a rule on its line or the next",
        arguments: [
            ("BAD # amas:ignore", 0), ("# amas:ignore\nBAD", 0), ("BAD /* amas:ignore other, marker.bad */", 0),
            ("<!-- amas:ignore [marker.bad] -->\nBAD", 0), ("BAD // amas:ignore -- reviewed", 0),
            ("BAD # amas:ignore marker.ba", 1), ("# amas:ignore\n\nBAD", 1), ("BAD # amas:ignore\nBAD", 1),
            ("BAD('amas:ignore')", 1),
        ])
    func inline(text: String, left: Int) async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", text)
        let result: AgentResult = try await run(.marker, in: folder)
        #expect(result.findings.count == left)
        #expect(result.suppressedFindings == text.ranges(of: "BAD").count - left)
    }

    @Test(
        "the ignore file takes gitignore patterns and rule ids",
        arguments: [
            ("old/", ["a.py", "lib/a.py"]), ("/a.py", ["lib/a.py", "lib/old/b c.py"]),
            ("a.py # why", ["lib/old/b c.py"]), ("lib/**\n!lib/a.py", ["a.py", "lib/a.py"]),
            ("**/b\\ c.py\r\n", ["a.py", "lib/a.py"]), ("* marker.*", []),
            ("* other\na.py/", ["a.py", "lib/a.py", "lib/old/b c.py"]),
        ])
    func ignoreFile(text: String, left: [String]) async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        for path in ["a.py", "lib/a.py", "lib/old/b c.py"] { try folder.write("shop/\(path)", "BAD\n") }
        try folder.write("shop/.amasignore", text)
        let result: AgentResult = try await run(.marker, AgentInput(target: "shop"), in: folder)
        #expect(result.findings.map(\.location.path) == left.map { "shop/\($0)" })
        #expect(result.suppressedFindings == 3 - left.count)
    }

    @Test("the ignore file takes fingerprints")
    func ignoredFingerprint() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", "BAD(1)\nBAD(2)\n")
        let first: Finding = try #require(try await run(.marker, in: folder).findings.first)
        try folder.write(".amasignore", "\(first.fingerprint) # accepted\n")
        let result: AgentResult = try await run(.marker, in: folder)
        #expect(result.findings.map(\.evidence) == ["BAD(2)"] && result.summary.contains("(1 suppressed)"))
    }
}

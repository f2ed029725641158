import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents
@testable import SecurityAgents

@Suite("Advisories")
struct AdvisoryTests {
    private func record(
        _ id: String, _ ecosystem: String, _ name: String, _ events: String = "introduced=0 fixed=2.0.0",
        more: String = ""
    ) -> String {
        let list = events.split(separator: " ").map { "{\"\($0.replacing("=", with: "\":\""))\"}" }
        return """
            {"id":"\(id)","affected":[{"package":{"ecosystem":"\(ecosystem)","name":"\(name)"},\
            "ranges":[{"type":"ECOSYSTEM","events":[\(list.joined(separator: ","))]}]}]\(more)}
            """
    }

    private func check(_ files: [String: String], _ records: [String]) async throws -> Evidence {
        let folder = try TemporaryFolder()
        for (path, text) in files { try folder.write("app/\(path)", text) }
        try folder.write("osv.ndjson", records.joined(separator: "\n"))
        return try await run(AdvisoriesTool(), ["target": "app", "advisories": "osv.ndjson"], in: folder)
    }

    @Test(
        "versions are ordered by the rules of their ecosystem",
        arguments: [
            (
                .npm,
                "1.0.0-2 < 1.0.0-alpha < 1.0.0-alpha.2 < 1.0.0-alpha.10 < 1.0.0-beta < 1.0.0 = 1.0.0+b < 1.2 < 1.10"
            ),
            (.go, "v0.0.0-20180101000000-aa < 0.0.0-20230101000000-00 < v0.0.0 < v0.1.1-0.20200101000000-aa < v0.1.1"),
            (.go, "v2.0.0+incompatible = 2.0.0 < v10.0.0"),
            (.python, "3.dev4 < 3a1.dev1 < 3a1 = 3.0-alpha.1 < 3b2 < 3b2.post1 < 3rc2 < 3RC11 < 3 = 3.0.0 = 3+local"),
            (.python, "3 < 3.post0.dev1 < 3.post0 < 3.post2 = 3-2 < 3.0.1 < 2024.1 < 1!0.1"),
            (.maven, "4-alpha-1 = 4.0-a1 < 4-beta < 4.0.0.M2 < 4.0.0.M11 < 4-RC1 = 4-cr1 < 4-SNAPSHOT < 4 = 4.0.Final"),
            (.maven, "4.0.0.RELEASE = 4 < 4-sp1 < 4.0-android < 4.0-jre < 4-1 < 4.0.0.1 < 4.0.1 < 4.9 < 4.10"),
        ] as [(Dependency.Ecosystem, String)])
    func order(ecosystem: Dependency.Ecosystem, chain: String) {
        let words = chain.split(separator: " ").map(String.init)
        for first in stride(from: 0, to: words.count, by: 2) {
            for second in stride(from: first, to: words.count, by: 2) {
                let (left, right) = (PackageVersion(words[first], ecosystem), PackageVersion(words[second], ecosystem))
                let isLess = words[first...second].contains("<")
                #expect((left < right) == isLess && !(right < left), "\(words[first]), \(words[second])")
            }
        }
    }

    @Test(
        "range events apply in version order, and 0 precedes every version",
        arguments: [
            ("introduced=0 fixed=0.5.0", "v0.0.0-20170101000000-aa", true),
            ("fixed=0.0.0-20210101000000-bb introduced=0", "v0.4.0", false),
            ("introduced=1.0.0 last_affected=1.0.0", "v1.0.0", true),
            ("introduced=1.0.0 last_affected=1.0.0", "v1.0.1", false),
            ("introduced=2.0.0 introduced=1.0.0 fixed=2.0.0", "v2.0.0", true),
            ("introduced=1.0.0 fixed=1.1.0 introduced=2.0.0 fixed=2.1.0", "v1.5.0", false),
        ])
    func ranges(events: String, version: String, isAffected: Bool) async throws {
        let evidence = try await check(
            ["go.mod": "require x.org/a \(version)\n"], [record("A", "Go", "x.org/a", events)])
        #expect(evidence.findings.count == (isAffected ? 1 : 0))
    }

    @Test(
        "CVSS 3 vectors give their base score",
        arguments: [
            ("CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H", 9.8), ("CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:C/C:H/I:H/A:H", 10),
            ("CVSS:3.0/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N", 6.1),
            ("CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:L/I:N/A:N", 3.3),
            ("CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:N", 0), ("CVSS:3.1/AV:N", nil), ("CVSS:4.0/AV:N/AC:L", nil),
        ] as [(String, Double?)])
    func scores(vector: String, score: Double?) { #expect(CVSS.baseScore(vector) == score) }

    @Test("a vulnerability is reported once, with its CVSS severity and its fix")
    func severity() async throws {
        let rated = #","aliases":["B"],"severity":[{"score":"CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:L/I:N/A:N"}]"#
        let findings = try await check(
            ["requirements.txt": "Zope.Thing==1.0 \\\n  --hash=sha256:00\n"],
            [record("B", "PyPI", "zope-thing"), record("A", "PyPI", "zope_thing", more: rated)]
        ).findings
        #expect(findings.map { "\($0.title) \($0.severity)" } == ["Zope.Thing 1.0: A low"])
        #expect(findings.first?.remediation == "Upgrade Zope.Thing to 2.0.0 or later.")
    }

    @Test(
        "lock files give the installed versions, transitive ones included",
        arguments: [
            (
                "npm", "package-lock.json",
                "{\"packages\": {\n\"node_modules/b/node_modules/@s/a\": {\n\"version\": \"1.5.0\"}}}", "@s/a", 2
            ),
            ("npm", "package-lock.json", "{\"dependencies\": {\n\"a\": {\n\"version\": \"1.5.0\"}}}", "a", 2),
            ("npm", "yarn.lock", "# yarn\n\n\"@s/a@^1.0.0\", \"@s/a@^1.1.0\":\n  version \"1.5.0\"\n", "@s/a", 3),
            ("npm", "pnpm-lock.yaml", "packages:\n  '@s/a@1.5.0(b@2.0.0)':\n    dev: false\n", "@s/a", 2),
            (
                "crates.io", "Cargo.lock", "[[package]]\nname = \"a\"\nversion = \"1.5.0\"\nsource = \"registry\"\n",
                "a", 2
            ),
            ("PyPI", "uv.lock", "[[package]]\nname = \"a\"\nversion = \"1.5.0\"\n", "a", 2),
            ("PyPI", "Pipfile.lock", "{\"default\": {\n\"a\": {\n\"version\": \"==1.5.0\"}}}", "a", 2),
            (
                "SwiftURL", "Package.resolved",
                "{\"pins\": [{\n\"location\": \"https://h/o/a.git\",\n\"state\": {\"version\": \"1.5.0\"}}]}", "a", 2
            ),
        ])
    func locked(ecosystem: String, path: String, text: String, name: String, line: Int) async throws {
        let findings = try await check([path: text], [record("A", ecosystem, name)]).findings
        #expect(findings.map { "\($0.title) \($0.location)" } == ["\(name) 1.5.0: A app/\(path):\(line)"])
    }

    @Test("a range is not reported if the lock file has a fixed version")
    func fixedInLockFile() async throws {
        let evidence = try await check(
            [
                "web/package.json": #"{"dependencies": {"a": "^1.0.0"}}"#,
                "package-lock.json": #"{"packages": {"node_modules/a": {"version": "1.4.0"}}}"#,
            ], [record("A", "npm", "a", "introduced=0 fixed=1.2.0")])
        #expect(evidence.findings.isEmpty && evidence.uncheckedParts.isEmpty)
    }

    @Test("Maven properties are inherited, exclusions are no dependencies, and Go replacements apply")
    func resolved() async throws {
        let module = """
            <project><dependencies><dependency>
            <exclusions><exclusion><groupId>no</groupId><artifactId>no</artifactId></exclusion></exclusions>
            <groupId>g</groupId><artifactId>a</artifactId><version>${a.version}</version>
            </dependency></dependencies></project>
            """
        let evidence = try await check(
            [
                "pom.xml": "<project><properties><v>1.1</v><a.version>${v}.2</a.version></properties></project>",
                "core/pom.xml": module, "go.mod": "require x.org/a v1.0.0\nreplace x.org/a => x.org/a v2.0.0\n",
            ], [record("A", "Maven", "g:a"), record("B", "Go", "x.org/a")])
        #expect(evidence.findings.map(\.title) == ["g:a 1.1.2: A"])
    }

    @Test("whatever was not compared with advisories is named")
    func unchecked() async throws {
        let evidence = try await check(
            [
                "requirements.txt": "a<1.5\n", "go.mod": "require x.org/a v1.0.0\n", "Gemfile": "gem 'a'\n",
                "Cargo.toml": "[dependencies\n",
            ], [record("A", "PyPI", "a")])
        #expect(evidence.findings.isEmpty && evidence.uncheckedParts.count == 4)
        for word in ["Cargo.toml", "Gemfile", "Go dependencies", "1 dependency whose version is unknown"] {
            #expect(evidence.uncheckedParts.contains { $0.contains(word) }, "\(word)")
        }
        let folder = try TemporaryFolder()
        try folder.write("a.py", "x = 1\n")
        #expect(try await run(AdvisoriesTool(), in: folder).uncheckedParts.first?.contains("advisories") == true)
    }
}

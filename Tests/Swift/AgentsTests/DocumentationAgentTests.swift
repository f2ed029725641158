import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Documentation")
struct DocumentationAgentTests {
    private func document(_ folder: TemporaryFolder, target: String = ".") async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.documentation()).run(AgentInput(target: target), in: context)
    }

    /// Runs shell commands in a folder, with git as a person would have it.
    static func shell(_ script: String, in folder: TemporaryFolder) throws {
        let output = try ToolProgram.run(
            "/bin/sh", ["-c", GitScript.text(script, in: folder.path)],
            environment: ["PATH=/usr/bin:/bin", "HOME=\(folder.path)"],
            timeLimit: .seconds(60), outputLimit: 100_000, interrupt: Interrupt())
        guard output.status == 0 else { throw TestFailure("the shell ended with \(output.status ?? -1)") }
    }

    @Test(
        "every planted fault is found where it stands, and nothing else is called one",
        .enabled(if: ToolProgram.git != nil))
    func planted() async throws {
        let folder = try TemporaryFolder()
        let planted = try folder.write(DocumentationFaults.cart)
        try Self.shell(DocumentationFaults.history, in: folder)
        let result = try await document(folder)
        let score = DetectionScore(planted: planted, found: Set(result.findings.map(Planted.init)))
        print("documentation_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.artifacts.map(\.name) == ["api-outline.md", "CHANGELOG.md"])
        #expect(result.summary.contains("% of 8 public symbols are documented"))
    }

    @Test("a well documented project in five languages has no findings")
    func wellDocumented() async throws {
        let folder = try TemporaryFolder()
        try folder.write(WellDocumentedProject.project)
        let result = try await document(folder)
        #expect(result.findings.map { "\(Planted($0)): \($0.title): \($0.evidence)" } == [])
        #expect(result.success && result.tools.allSatisfy(\.ok))
        #expect(result.output.contains("100 % of"))
    }

    @Test("links to the web are followed, the dead ones are found, and those without an answer are counted")
    func webLinks() async throws {
        let server = try LoopbackServer { connection, request in
            try connection.respond(request.target == "/here" ? 200 : 404)
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let links = ["/here", "/gone", "/gone#again", "/{name}"].map { "[a](\(server.url($0)))\n\n" }.joined()
        try folder.write("README.md", "# A\n\n\(links)[b](http://10.1.2.3/refused)\n")
        let evidence = try await run(WebLinksTool(), in: folder)
        #expect(evidence.planted == [Planted("markdown.dead-web-link", "README.md", 5)])
        #expect(evidence.findings.first?.evidence == "\(server.url("/gone")) answers 404")
        #expect(evidence.coverage == Coverage(examined: 2, seen: 3))
        #expect(evidence.uncheckedParts == ["1 link to web pages (no response, or beyond the limit)"])
    }

    @Test("what the agent writes passes its own checks")
    func ownChecks() async throws {
        let folder = try TemporaryFolder()
        try folder.write(WellDocumentedProject.project)
        try Self.shell(
            "git init -q . && commit 'Add `parse` <b>and</b> [more](nowhere.md)' && git tag v1.0.0 && commit"
                + " 'fix: a leak'",
            in: folder)
        let artifacts = try await document(folder).artifacts
        #expect(artifacts.map(\.name) == ["api-outline.md", "CHANGELOG.md", "modules.mmd"])
        let written = try TemporaryFolder()
        for artifact in artifacts { try written.write("\(artifact.name)", artifact.content) }
        let findings = try await run(MarkdownTool(), in: written).findings
        #expect(findings.map(\.title) == [])
    }

    @Test("outline, changelog and diagram together fit into a result")
    func artifactLimits() {
        let limits = Limits()
        #expect(
            limits.code.outlineBytes + limits.code.changelogBytes + limits.code.diagramBytes <= limits.artifactBytes
                - 1_024)
    }

    @Test("what a protocol or a base class explains need not be explained again")
    func inherited() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "Sources/A/a.swift",
            """
            /// Keeps.
            public protocol Store {
                /// Opens.
                func open()
                func close()
            }
            /// On disk.
            public struct Disk: Store { public func open() {}
                public func close() {} }
            """)
        try folder.write(
            "a.py",
            """
            class Base:
                "Is."
                def run(self):
                    "Runs."
            class Child(Base):
                "Is too."
                def run(self): pass
            class Other:
                "Is none."
                def run(self): pass
            """)
        #expect(
            try await run(CoverageTool(), in: folder).planted == [
                Planted("documentation.missing", "Sources/A/a.swift", 5),
                Planted("documentation.missing", "Sources/A/a.swift", 9),
                Planted("documentation.missing", "a.py", 10),
            ])
    }

    @Test("what is written keeps to its limits: the outline drops what matters least, half a diagram is none")
    func writtenLimits() async throws {
        let folder = try TemporaryFolder()
        for part in ["Near", "Far"] {
            let types = (1...9).map { "/// One.\npublic struct \(part)\($0) {\n    public func f() {}\n}\n" }.joined()
            try folder.write("Sources/\(part)/a.swift", (part == "Near" ? "import Far\n" : "") + types)
        }
        var limits = Limits()
        func outline() async throws -> String {
            try #require(try await run(OutlineTool(), in: folder, limits: limits).artifacts.first?.content)
        }
        let whole = try await outline()
        limits.code.outlineBytes = whole.utf8.count
        #expect(try await outline() == whole)
        for bytes in [whole.utf8.count - 1, 600, 330] {
            limits.code.outlineBytes = bytes
            let short = try await outline()
            #expect(short.utf8.count <= bytes && short.contains("had no room here"))
        }
        let diagram = try #require(try await run(ModulesTool(), in: folder).artifacts.first?.content)
        limits.code.diagramBytes = diagram.utf8.count
        #expect(try await run(ModulesTool(), in: folder, limits: limits).artifacts.count == 1)
        limits.code.diagramBytes -= 1
        let none = try await run(ModulesTool(), in: folder, limits: limits)
        #expect(none.artifacts.isEmpty && none.notes.count == 1)
    }

    @Test("a part of a project is not asked for a README, a project is")
    func readmeMissing() async throws {
        let folder = try TemporaryFolder()
        try folder.write("app/go.mod", "module example.org/app\n")
        try folder.write("app/store/store.go", "// Package store keeps things.\npackage store\n")
        #expect(try await run(ReadmeTool(), in: folder, target: "app").planted == [Planted("readme.missing", "app", 1)])
        #expect(try await run(ReadmeTool(), in: folder, target: "app/store").planted == [])
        try folder.write("app/README.rst", "App\n===\n")
        #expect(try await run(ReadmeTool(), in: folder, target: "app").planted == [])
    }
}

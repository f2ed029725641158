import Glibc
import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit

@Suite("Coverage and large trees")
struct ResultCoverageTests {
    @Test("binary files and dependencies are listed, but the result is complete")
    func complete() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", "x = 1\n")
        try folder.write("a.png", bytes: [137, 80, 0, 0])
        try folder.write("node_modules/a.js", "BAD")
        let result: AgentResult = try await run(.marker, in: folder)
        let coverage: ResultCoverage = try #require(result.coverage)
        #expect(coverage.filesRead == 1 && coverage.bytesRead == 6 && !coverage.partial && result.qualityScore == 1)
        #expect(coverage.skipped.map(\.examples) == [["node_modules"], ["a.png"]])
        #expect(try AgentJSON.decode(AgentResult.self, from: result.json) == result)
    }

    @Test("a skipped file makes the result partial")
    func skippedFile() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.py", "12345")
        try folder.write("b.py", "123456789012345")
        var limits: Limits = Limits()
        limits.fileBytes = 10
        let result: AgentResult = try await run(.marker, in: folder, limits: limits)
        #expect(result.coverage?.skipped == [.init(reason: .tooLarge, count: 1, examples: ["b.py"])])
        #expect(result.summary.hasSuffix("Partial result. Not checked: 1 file above the size limit (b.py)."))
        #expect(result.qualityScore == 0.225)
    }

    @Test("code in an unsupported language makes the result partial")
    func unsupportedLanguage() async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("a.zig", "const a = 1;\n")
        let result: AgentResult = try await run(.marker, in: folder)
        #expect(result.coverage?.skipped.map(\.reason) == [.unsupportedLanguage] && result.qualityScore == 0.45)
    }

    @Test("checks that did not run and failed tools are named")
    func checksNotRun() {
        var evidence: Evidence = Evidence(tool: "a", headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.uncheckedParts = ["dependencies, without advisories"]
        let runs: [ToolRun] = [ToolRun(name: "b", ok: false, durationSeconds: 0, error: "it crashed")]
        let coverage: ResultCoverage = ResultCoverage(evidence: [evidence], runs: runs)
        #expect(coverage.checksNotRun == ["dependencies, without advisories", "b (failed: it crashed)"])
        #expect(coverage.partial)
    }

    @Test("a finding that an older version stored still decodes")
    func olderFinding() throws {
        let text: String = """
            {"id": "a", "rule": "r", "severity": "low", "certainty": "likely", "title": "", "description": "",
            "location": {"path": "a", "line": 1}, "evidence": "", "remediation": ""}
            """
        let finding: Finding = try AgentJSON.decode(Finding.self, from: text.utf8)
        #expect(finding.role == .product && finding.fingerprint.isEmpty)
    }

    @Test("UTF-16 is text, in both byte orders, with or without a mark", arguments: [true, false], ["\u{FEFF}", ""])
    func utf16(isLittleEndian: Bool, mark: String) async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        let bytes: [UInt8] = "\(mark)x = 1\nBAD('é')\n".utf16.flatMap { unit -> [UInt8] in
            let pair: [UInt8] = [UInt8(unit & 255), UInt8(unit >> 8)]
            return isLittleEndian ? pair : pair.reversed()
        }
        try folder.write("a.py", bytes: bytes)
        #expect(try await run(.marker, in: folder).findings.map(\.evidence) == ["BAD('é')"])
    }

    private func read(_ folder: TemporaryFolder, residentBytes: Int, closed: [String] = []) throws -> SourceTree {
        var limits: Limits = Limits()
        (limits.residentBytes, limits.sourceCacheBytes) = (residentBytes, 2_000)
        let workspace: Workspace = try Workspace(roots: [folder.path], closed: closed)
        return try SourceReader.read(".", in: workspace, limits: limits, interrupt: Interrupt())
    }

    @Test("files that are loaded on demand equal resident ones, and the cache keeps its bound")
    func onDemand() throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        for number in 0..<100 { try folder.write("d\(number % 3)/e/\(number).py", "# a\n\nx = \(number)\n") }
        let (resident, deferred): (SourceTree, SourceTree) = (
            try read(folder, residentBytes: .max), try read(folder, residentBytes: 0)
        )
        #expect(deferred.files.count == 100 && deferred.files.allSatisfy { $0.residentBytes == 0 })
        for (kept, loaded) in zip(resident.files + resident.files, deferred.files + deferred.files) {
            #expect(kept.bytes == loaded.bytes && kept.lineStarts == loaded.lineStarts && kept.lines == loaded.lines)
            #expect(kept.tokens.map(\.end) == loaded.tokens.map(\.end))
            #expect(try #require(deferred.cache).bytes <= 2_000)
        }
    }

    @Test("a file or directory that was replaced after the walk is not read, and counts as unreadable")
    func replaced() throws {
        let (folder, outside): (TemporaryFolder, TemporaryFolder) = (try TemporaryFolder(), try TemporaryFolder())
        try outside.write("a.py", "other")
        for path in ["b.py", "c.py", "d/a.py"] { try folder.write(path, "first") }
        let tree: SourceTree = try read(folder, residentBytes: 0)
        try #require(rename("\(folder.path)/d", "\(folder.path)/e") == 0 && unlink("\(folder.path)/b.py") == 0)
        try folder.link("d", to: outside.path)
        try folder.link("b.py", to: "\(outside.path)/a.py")
        try folder.write("c.py", "changed")
        #expect(tree.files.allSatisfy { $0.bytes == Array("     ".utf8) })
        #expect(tree.input().skipped == [.init(reason: .unreadable, count: 3, examples: ["b.py", "c.py", "d/a.py"])])
    }

    @Test("closed paths below the target are not read")
    func closedPaths() throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        for path in ["a.py", "key", "data/log"] { try folder.write(path, "x") }
        let tree: SourceTree = try read(
            folder, residentBytes: .max, closed: ["key", "data"].map { "\(folder.path)/\($0)" })
        #expect(tree.files.map(\.path) == ["a.py"] && tree.skipped[.protected] == 2)
    }
}

import JSON
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Performance analysis")
struct PerformanceAgentTests {
    private func analyse(_ folder: TemporaryFolder) async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.performance()).run(AgentInput(target: "."), in: context)
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let folder = try TemporaryFolder()
        let planted = try folder.write(PerformanceSamples.neglected)
        let result = try await analyse(folder)
        let score = DetectionScore(planted: planted, found: Set(result.findings.map(Planted.init)))
        print("performance_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.tools.allSatisfy(\.ok) && result.success)
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.omittedFindings == 0)
    }

    @Test("a service in good health gives no alarm")
    func healthy() async throws {
        let folder = try TemporaryFolder()
        try folder.write(PerformanceSamples.healthy)
        let result = try await analyse(folder)
        #expect(result.findings.map { "\(Planted($0)): \($0.evidence)" } == [])
        // Each kind was recognised, so that silence says something.
        for tool in ["Request log", "Query log", "Plans", "Sql", "Stacks"] {
            #expect(result.output.contains("- **\(tool)**"), "\(tool) has seen nothing")
        }
    }

    @Test("what comes with the task is recognised by its content")
    func data() async throws {
        let folder = try TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        func rules(_ data: String) async throws -> Set<String> {
            let result = try await Agent(.performance()).run(
                AgentInput(parameters: ["data": .string(data)]), in: context)
            #expect(result.success)
            return Set(result.findings.map(\.rule))
        }
        #expect(try await rules("DELETE FROM sessions;") == ["sql.no-where"])
        #expect(try await rules("main;work;spin 80\nmain;rest 20\n") == ["profile.hot-function"])
        let nothing = try await Agent(.performance()).run(
            AgentInput(parameters: ["data": "Good morning."]), in: context)
        #expect(!nothing.success && nothing.findings.isEmpty)
    }

    @Test(
        "the time that a log covers is divided at whole minutes, hours or days",
        arguments: [(61, 300), (3_601, 21_600)])
    func overTime(secondsBetween: Int, width: Int) async throws {
        let folder = try TemporaryFolder()
        let lines = (0..<59).map { #"{"ts":\#(1_797_674_407 + $0 * secondsBetween),"path":"/a","duration_ms":5}"# }
        try folder.write("a.log", lines.joined(separator: "\n"))
        let evidence = try await run(RequestLogTool(), in: folder, target: "a.log")
        let table = try #require(evidence.tables.first { $0.title == "Over time" })
        let moments = table.rows.compactMap { LogMoment.iso(Array("2026-\($0[0])".utf8)[...]) }
        #expect(moments.count == table.rows.count && (2...12).contains(moments.count))
        #expect(moments.allSatisfy { Int($0) % width == 0 })
        #expect(zip(moments, moments.dropFirst()).allSatisfy { Int($1 - $0) == width })
    }

    @Test("of a file that is too long the beginning is read, and the rest is counted")
    func longFile() async throws {
        let folder = try TemporaryFolder()
        let line = #"10.0.0.1 - - [18/Dec/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 512 0.010"# + "\n"
        try folder.write("access.log", String(repeating: line, count: 100))
        var limits = Limits()
        (limits.fileBytes, limits.totalBytes) = (10, 10)
        limits.dataBytes = 100 * line.utf8.count
        let whole = try await run(RequestLogTool(), in: folder, target: "access.log", limits: limits)
        #expect(whole.metric("logged_requests") == 100 && whole.coverage.share == 1)
        limits.dataBytes -= 1
        let cut = try await run(RequestLogTool(), in: folder, target: "access.log", limits: limits)
        #expect(cut.metric("logged_requests") == 99 && (0.99..<1).contains(cut.coverage.share))
        limits = Limits()
        (limits.ops.loggedRequests, limits.ops.loggedRoutes) = (60, 1)
        let counted = try await run(RequestLogTool(), in: folder, target: "access.log", limits: limits)
        #expect(counted.metric("logged_requests") == 100 && counted.metric("logged_median_ms") == 10)
        #expect(counted.notes.contains { $0.contains("approximate") })
    }
}

import JSON
import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("API probing", .timeLimit(.minutes(1)))
struct APIProbeTests {
    @Test("a server's answers are held against its document, each difference at its line")
    func planted() async throws {
        let seen = Journal<String>()
        let server = try ProbedAPI.serve(seen)
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let url = server.url("/openapi.yaml")
        let evidence = try await run(ProbeTool(), in: folder, target: url)
        let score = DetectionScore(planted: Planted.marked(in: ProbedAPI.document, path: url), found: evidence.planted)
        print("api_agent, probing: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(
            evidence.findings.first { $0.rule == "api.probe.body" }?.evidence.contains(
                "/items/1/id is an integer, not string") == true)
        #expect(evidence.metric("probed_operations") == 9 && evidence.metric("fitting_answers") == 2)
        #expect(evidence.notes == ["Not called, because a required value has no example: GET /coded/{code}."])
        #expect(seen.events.allSatisfy { $0.hasPrefix("GET ") })
        #expect(seen.events.contains("GET /api/orders/A%2F1") && !seen.events.contains { $0.contains("elsewhere") })
    }

    @Test("other methods are used only where the task names them, with a body that fits")
    func methods() async throws {
        let seen = Journal<String>()
        let server = try ProbedAPI.serve(seen)
        defer { server.stop() }
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", ProbedAPI.document)
        var arguments: JSONValue = ["target": "api.yaml", "server": .string(server.url("/api")), "methods": "post"]
        let evidence = try await run(ProbeTool(), arguments, in: folder)
        #expect(seen.events == [#"POST /api/orders{"total":3}"#] && evidence.findings == [])
        arguments = ["target": "api.yaml", "server": .string(server.url("/api")), "methods": "FETCH"]
        await #expect(throws: AgentError.self) { try await run(ProbeTool(), arguments, in: folder) }
        // A document alone makes nobody call the servers that it names.
        #expect(try await run(ProbeTool(), in: folder, target: "api.yaml").coverage.seen == 0)
        #expect(seen.events.count == 1)
    }

    @Test("no more operations are called than the limits permit, and none without time")
    func bounds() async throws {
        let seen = Journal<String>()
        let server = try ProbedAPI.serve(seen)
        defer { server.stop() }
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", ProbedAPI.document)
        let arguments: JSONValue = ["target": "api.yaml", "server": .string(server.url("/api"))]
        var limits = Limits()
        limits.web.probedOperations = 4
        let evidence = try await run(ProbeTool(), arguments, in: folder, limits: limits)
        #expect(seen.events.count == 4 && evidence.coverage == Coverage(examined: 4, seen: 10))
        #expect(evidence.notes == ["6 operations beyond the limits were not called."])
        limits.web.probeTime = .zero
        #expect(try await run(ProbeTool(), arguments, in: folder, limits: limits).coverage.examined == 0)
        #expect(seen.events.count == 4)
    }

    @Test("a server that does not answer is a failure of the tool, with its reason")
    func silent() async throws {
        let folder = try TemporaryFolder()
        try folder.write("api.yaml", ProbedAPI.document)
        let arguments: JSONValue = ["target": "api.yaml", "server": .string("http://127.0.0.1:\(try TestPort.next())")]
        let error = await #expect(throws: AgentError.self) { try await run(ProbeTool(), arguments, in: folder) }
        guard case .unreachable = error else { throw TestFailure("\(String(describing: error))") }
    }
}

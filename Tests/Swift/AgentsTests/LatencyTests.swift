import Egress
import JSON
import LoopbackServer
import PlantedFaults
import Synchronization
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Latency of an address")
struct LatencyTests {
    private func measure(_ server: LoopbackServer, path: String = "/", _ parameters: [String: JSONValue]) async throws
        -> AgentResult
    {
        let folder = try TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.performance()).run(
            AgentInput(target: server.url(path), parameters: parameters), in: context)
    }

    @Test("a server that delivers well is measured and left in peace")
    func healthy() async throws {
        let requests = Journal<String>()
        let server = try LoopbackServer { connection, request in
            requests.add(request["accept-encoding"] ?? "")
            let isKnown = request["if-none-match"] == "\"1\""
            try connection.respond(
                isKnown ? 304 : 200,
                headers: [
                    "Content-Type: text/html", "Content-Encoding: gzip", "Cache-Control: max-age=60", "ETag: \"1\"",
                ],
                isKnown ? "" : String(repeating: "x", count: 5_000))
            return .keep
        }
        defer { server.stop() }
        let result = try await measure(server, ["requests": 19, "per_second": 20, "slow_ms": 60_000])
        #expect(result.findings.isEmpty && result.success)
        // One to see how it delivers, one to ask whether that has changed, and nineteen to measure.
        #expect(requests.events == Array(repeating: "gzip, br", count: 21))
        #expect(result.summary.contains("0 of 19 failed"))
        #expect(result.output.contains("| Compression | gzip |"))
    }

    @Test("what a server does badly is found at its address")
    func badDelivery() async throws {
        let count = Atomic(0)
        let server = try LoopbackServer { connection, request in
            if request.target == "/old.css" {
                try connection.respond(301, headers: ["Location: /new.css", "Connection: close"])
                return .close
            }
            let isFailing = count.wrappingAdd(1, ordering: .relaxed).newValue % 5 == 0
            try connection.respond(
                isFailing ? 500 : 200,
                headers: ["Content-Type: text/css", "Cache-Control: no-cache", "ETag: \"1\"", "Connection: close"],
                String(repeating: "a { color: red }\n", count: 500))
            return .close
        }
        defer { server.stop() }
        let result = try await measure(server, path: "/old.css", ["requests": 19, "per_second": 20, "slow_ms": 60_000])
        let rules = ["connection-closed", "failures", "not-cached", "redirect", "uncompressed", "validator-ignored"]
        let score = DetectionScore(
            planted: Set(rules.map { Planted("http.\($0)", server.url("/old.css"), 1) }),
            found: Set(result.findings.map(Planted.init)))
        #expect(score.isPerfect, "\(score)")
    }

    @Test("a queue that grows is told from answers that are only slow now and then")
    func growth() {
        func samples(_ milliseconds: (Int) -> Double) -> [OpenLoop.Sample] {
            (0..<40).map { OpenLoop.Sample(number: $0, page: (200, 1), milliseconds: milliseconds($0)) }
        }
        #expect(LatencyTool.growth(samples { 50 + 50 * Double($0) }) == "275 ms at first, 1,775 ms at last")
        #expect(LatencyTool.growth(samples { 50 + 500 * Double($0 % 7) }) == nil)
        #expect(LatencyTool.growth(samples { 1 + Double($0) }) == nil)
        #expect(LatencyTool.growth(samples { $0 < 30 ? 50 : 900 - 10 * Double($0) }) == nil)
    }

    @Test("requests that are due while too many wait are not sent, and count as failed")
    func inFlight() async throws {
        for (maximum, expected) in [(0, 0), (1, 1)] {
            let sent = Journal<Int>()
            let loop = OpenLoop(requests: 1, perSecond: 20, maximumInFlight: maximum)
            let samples = try await loop.run { () async throws(AgentError) -> WebPage in
                sent.add(1)
                throw .unreachable("a", reason: "hangs up")
            }
            #expect(sent.events.count == expected)
            #expect(samples.map(\.number) == [0] && samples.allSatisfy(\.isFailed))
        }
    }

    @Test("of long answers, and past the limits, fewer are asked for")
    func bounds() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(200, headers: ["Content-Type: text/plain"], String(repeating: "x", count: 400))
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        func sent(_ limits: Limits) async throws -> Int? {
            let arguments: JSONValue = ["target": .string(server.url()), "requests": 4, "per_second": 1_000]
            return try await run(LatencyTool(), arguments, in: folder, limits: limits).coverage.seen - 1
        }
        var limits = Limits()
        (limits.ops.sampledBytes, limits.ops.sampledRequests) = (1_600, 4)
        #expect(try await sent(limits) == 4)
        limits.ops.sampledBytes = 1_599
        #expect(try await sent(limits) == 3)
        limits.ops.sampledRequests = 2
        #expect(try await sent(limits) == 2)
    }

    @Test("a request that is measured is sent each time, any other once")
    func kept() async throws {
        let requests = Journal<String>()
        let server = try LoopbackServer { connection, request in
            requests.add(request.target)
            try connection.respond(200, headers: [], "x")
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let context = ToolContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        var request = WebRequest(try EgressURL(server.url("/kept")))
        for _ in 0..<3 { _ = try await context.fetch(request) }
        request = WebRequest(try EgressURL(server.url("/measured")))
        request.isKept = false
        for _ in 0..<3 { _ = try await context.fetch(request) }
        #expect(requests.events == ["/kept", "/measured", "/measured", "/measured"])
    }

    @Test("an address that may not be asked is refused, not measured")
    func refused() async throws {
        let folder = try TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let result = try await Agent(.performance()).run(AgentInput(target: "http://10.0.0.1/"), in: context)
        #expect(!result.success)
        #expect(result.tools.first?.error?.contains("may not be asked") ?? false)
    }
}

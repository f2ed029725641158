import ClusterState
import JSON
import LoopbackClient
import LoopbackServer
import Providers
import SwiftProtobuf
import Testing


@Suite("Providers as operators see them")
struct ProviderTests {
    private static let path = "/api/v1/agents/ai-providers"

    private func run(_ body: (TestNode) async throws -> Void) async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(200, ProviderSays.hello)
            return .keep
        }
        defer { server.stop() }
        let cluster = TestCluster()
        cluster.raiseVersion()
        let provider = try testProvider("a", at: server) {
            $0.requestsPerMinute = 60
            $0.deprecatedAfter = "2026-01-01"
        }
        try await TestNode.run(cluster: cluster, router: .testing([provider]), body)
    }

    @Test("the list has who is configured, with what is decided and what was measured, then who could be")
    func list() async throws {
        try await run { node async throws in
            #expect(try await node.chat().status == 200)
            let reply = try await node.get(Self.path)
            #expect(reply.json["strategy"]?.stringValue == "quality_first" && reply.json["total"]?.integer == 2)
            let lines = try #require(reply.json["providers"]?.array)
            #expect(lines.map { $0["provider_id"]?.stringValue } == ["a", "far"])
            #expect(lines.map { $0["configured"]?.bool } == [true, false])
            let line = lines[0]
            #expect(line["enabled"]?.bool == true && line["breaker"]?["state"]?.stringValue == "closed")
            #expect(line["requests_completed"]?.integer == 1 && line["error_rate"]?.integer == 0)
            #expect(line["tokens"]?["input"]?.integer == 100 && line["limits"]?["requests_per_minute"]?.integer == 60)
            #expect(line["keys"]?.array?.first?["key"]?.stringValue?.count == 8)
            #expect(line["keys"]?.array?.first?["state"]?.stringValue == "ok" && !reply.text.contains("sk-123"))
            #expect(line["deprecated"]?.bool == true)
            #expect(line["latency"]?["p50_seconds"]?.isNull == false)
        }
    }

    @Test("a circuit is opened and closed by an operator, who is named, and doing it twice changes nothing")
    func breaker() async throws {
        try await run { node async throws in
            let opened = try await node.post("\(Self.path)/a/breaker/open", #"{"reason":"too dear"}"#)
            let breaker = try #require(opened.json["breaker"])
            #expect(opened.status == 200 && breaker["state"]?.stringValue == "open")
            #expect(breaker["cause"]?.stringValue == "operator" && breaker["requested_by"]?.stringValue == "operator")
            #expect(breaker["message"]?.stringValue == "too dear" && breaker["due_at"]?.stringValue != nil)
            let again = try await node.request("POST", "\(Self.path)/a/breaker/open", ["Idempotency-Key": "k"])
            #expect(again.json["breaker"]?["epoch"]?.integer == breaker["epoch"]?.integer)
            let closed = try await node.post("\(Self.path)/a/breaker/close", "{}")
            #expect(closed.json["breaker"]?["state"]?.stringValue == "closed")
            for (action, state) in [("open", "open"), ("reset", "closed")] {
                let changed = try await node.post("\(Self.path)/a/breaker/\(action)", "{}")
                #expect(changed.json["breaker"]?["state"]?.stringValue == state)
            }
        }
    }

    @Test("a provider is switched off and on, and a key that is refused can be tried again")
    func switches() async throws {
        try await run { node async throws in
            #expect(try await node.post("\(Self.path)/a/disable", "{}").json["enabled"]?.bool == false)
            #expect(try await node.post("\(Self.path)/a/enable", "{}").json["enabled"]?.bool == true)
            let key = try #require(node.router.providers.first?.keys.first?.fingerprint)
            node.cluster.apply(
                .keyDisabled(
                    .with {
                        $0.providerID = "a"
                        $0.key = key
                        $0.problemCode = .rejected
                    }))
            let line = try await node.get(Self.path).json["providers"]?.array?.first
            #expect(line?["keys"]?.array?.first?["problem"]?.stringValue == "rejected")
            let reset = try await node.post("\(Self.path)/a/breaker/reset", "{}")
            #expect(reset.json["keys"]?.array?.first?["state"]?.stringValue == "ok")
        }
    }

    @Test("only configured providers can be changed, for a reason that is not too long")
    func refusals() async throws {
        try await run { node async throws in
            for id in ["far", "nobody"] {
                #expect(try await node.post("\(Self.path)/\(id)/disable", "{}").problem == "not_found")
            }
            for (count, status) in [(300, 200), (301, 422)] {
                let body = #"{"reason":"\#(String(repeating: "a", count: count))"}"#
                for action in ["disable", "breaker/open"] {
                    #expect(try await node.post("\(Self.path)/a/\(action)", body).status == status)
                }
            }
        }
    }
}

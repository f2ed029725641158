import Egress
import LoopbackServer
import Telemetry
import Testing

@testable import Providers

@Suite("What leaves for a provider", .timeLimit(.minutes(1)))
struct OutgoingRequestTests {
    /// What a server is sent by a router whose hook takes a name out of every message.
    private func sent(
        _ ask: @Sendable (ProviderRouter, RoutingOptions) async throws -> Void
    ) async throws -> String {
        let sent = Journal<String>()
        let server = try LoopbackServer { connection, request in
            sent.add(request.text)
            let vectors = #"{"model":"e","data":[{"index":0,"embedding":[0.5]}]}"#
            try connection.respond(200, request.target.hasSuffix("/embeddings") ? vectors : openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        let hooks = ProviderRouter.Hooks(outgoing: { (request, _) throws(ProviderFailure) in
            var request = request
            for place in request.messages.indices {
                request.messages[place].text = request.messages[place].text.replacing("Zaphod", with: "<NAME>")
            }
            return request
        })
        try await withRouter([settings("p", at: server) { $0.embeddingModel = "e" }], hooks: hooks) { router in
            try await ask(router, RoutingOptions(account: account))
        }
        #expect(sent.events.count == 1)
        return sent.events.first ?? ""
    }

    @Test("carries the trace of whoever asks, with its state")
    func trace() async throws {
        let sent = Journal<[String?]>()
        let server = try LoopbackServer { connection, request in
            sent.add([request["traceparent"], request["tracestate"]])
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        let parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
        try await withRouter([settings("p", at: server)]) { router in
            try await LogContext.with(trace: TraceContext(traceparent: parent, tracestate: ["a=1"])) {
                _ = try await router.complete(question, RoutingOptions(account: account))
            }
        }
        #expect(sent.events == [[parent, "a=1"]])
    }

    @Test("passes the hook first, whether it asks for a whole answer, a stream or vectors")
    func hook() async throws {
        let question = ChatRequest([ChatMessage(.user, "Where is Zaphod?")])
        let bodies = [
            try await sent { router, options in _ = try await router.complete(question, options) },
            try await sent { router, options in
                for try await _ in try await router.stream(question, options) {}
            },
            try await sent { router, options in
                _ = try await router.embed(EmbeddingRequest(["Where is Zaphod?"]), options)
            },
        ]
        for body in bodies { #expect(body.contains("Where is <NAME>?") && !body.contains("Zaphod"), "\(body)") }
    }
}

import Egress
import LoopbackServer
import Synchronization
import Testing

@testable import Providers

@Suite("A streamed answer, against a real server", .timeLimit(.minutes(1)))
struct OpenStreamTests {
    /// What is read of a stream that a server answers so, and what the router tells of it to be counted.
    private func read(_ answer: String) async throws -> (text: String, failure: String?, counted: [String]) {
        let server = try LoopbackServer { connection, _ in
            try connection.write(answer)
            return .close
        }
        defer { server.stop() }
        let provider = try ProviderSettings.validated([settings("p", at: server)]) { _ in nil }[0]
        var policy = EgressPolicy()
        policy.operatorEndpoints = [provider.endpoint]
        let client = EgressClient(policy: policy, logger: quietLogger)
        let counted = Mutex<[String]>([])
        let hooks = ProviderRouter.Hooks(observe: { event in
            guard case .attempt(let attempt) = event else { return }
            counted.withLock { $0.append(attempt.outcomeName) }
        })
        let router = ProviderRouter(
            [provider], run: NodeRun(node: 1, boot: 1), client: client, hooks: hooks, logger: quietLogger)
        let stream = try await router.stream(
            ChatRequest([ChatMessage(.user, "hello?")]),
            RoutingOptions(account: SpendingAccount(principal: "tester")))
        var events: [ChatEvent] = []
        var failure: ProviderFailure?
        do throws(ProviderFailure) {
            for try await event in stream { events.append(event) }
        } catch {
            failure = error
        }
        await client.shutdown()
        return (completion(events).text, failure?.kind, counted.withLock { $0 })
    }

    private func head(_ type: String) -> String {
        "HTTP/1.1 200 OK\r\nContent-Type: \(type)\r\nConnection: close\r\n\r\n"
    }

    @Test("a server that sends one whole document in place of a stream has answered, and does not break off")
    func document() async throws {
        let answer = try await read(head("application/json") + openAIAnswer)
        #expect(answer.text == "hello" && answer.failure == nil)
        #expect(answer.counted == ["completed"])
    }

    @Test("a stream is counted once, by how it ended")
    func counted() async throws {
        let piece = "data: {\"choices\":[{\"delta\":{\"content\":\"half\"}}]}\n\n"
        let answer = try await read(head("text/event-stream") + piece)
        #expect(answer.text == "half" && answer.failure == "connection_lost")
        #expect(answer.counted == ["connection_lost"])
    }
}

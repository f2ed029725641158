import JSON
import LoopbackClient
import LoopbackServer
import Providers
import Testing

@testable import APICore

@Suite("Answers that stream")
struct StreamTests {
    /// Sends the words, does what the test wants, and tells when the client of the provider has gone.
    private func streaming(
        _ words: [String], journal: Journal<String> = Journal(),
        then: @escaping @Sendable (LoopbackConnection) throws -> Void = { _ in }
    ) throws -> LoopbackServer {
        try LoopbackServer { connection, _ in
            try connection.write(ProviderSays.streamHead)
            for word in words { try connection.write(ProviderSays.piece(word)) }
            journal.add("begun")
            do {
                try then(connection)
            } catch {
                journal.add("gone")
            }
            return .close
        }
    }

    private func events(_ reply: HTTPReply) -> [String] {
        reply.text.split(separator: "\n\n").map { String($0.dropFirst("data: ".count)) }
    }

    @Test("a streamed answer comes in pieces that end with the reason, the tokens and the mark")
    func pieces() async throws {
        let server = try streaming(["hel", "lo"]) { try $0.write(ProviderSays.streamEnd) }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let reply = try await node.chat(#""stream":true,"stream_options":{"include_usage":true}"#)
            #expect(reply.status == 200 && reply.headers["content-type"] == "text/event-stream")
            #expect(reply.headers["x-amas-provider"] == "a" && reply.headers["x-amas-attempts"] == "1")
            let events = events(reply)
            #expect(events.last == "[DONE]")
            let chunks = try events.dropLast().map { try JSONReader.read(Array($0.utf8)) }
            let deltas = chunks.compactMap { $0["choices"]?.array?.first?["delta"] }
            #expect(deltas.first?["role"]?.stringValue == "assistant")
            #expect(deltas.compactMap { $0["content"]?.stringValue }.joined() == "hello")
            let reasons = chunks.compactMap { $0["choices"]?.array?.first?["finish_reason"]?.stringValue }
            #expect(reasons == ["length"])
            #expect(chunks.last?["usage"]?["total_tokens"]?.integer == 110)
            #expect(Set(chunks.compactMap { $0["id"]?.stringValue }).count == 1)
            #expect(chunks.allSatisfy { $0["model"]?.stringValue == "exact" })
            // The connection is good for the next request.
            let again = try await node.chat(#""stream":true"#)
            #expect(!again.text.contains("usage"))
        }
    }

    @Test("a provider that breaks off ends the answer with an error, not with the mark")
    func brokenOff() async throws {
        let server = try streaming(["hel"])
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let events = events(try await node.chat(#""stream":true"#))
            let last = try JSONReader.read(Array((events.last ?? "").utf8))
            #expect(last["error"]?["code"]?.stringValue == "providers_failed")
        }
    }

    @Test(
        "when the client goes away the provider's call ends, whether it was answering or not", arguments: [true, false])
    func clientLeaves(isStream: Bool) async throws {
        let journal = Journal<String>()
        let server = try LoopbackServer { connection, _ in
            if isStream { try connection.write(ProviderSays.streamHead + ProviderSays.piece("hel")) }
            journal.add("asked")
            if connection.waitForClose(seconds: 120) { journal.add("ended") }
            return .close
        }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let connection = try await RawConnection.open(port: node.port)
            let body = TestNode.chatBody(#""stream":\#(isStream)"#)
            try await connection.send(
                "POST /v1/chat/completions HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(TestNode.key)\r\n"
                    + "Content-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
            #expect(await journal.has("asked"))
            if isStream { #expect(await connection.readMore()) }
            connection.close()
            #expect(await journal.has("ended"))
        }
    }

    @Test("an answer that goes on may take longer than a request, and than its first word")
    func progress() async throws {
        let server = try streaming([]) { connection in
            let end = ContinuousClock.now + .seconds(3)
            while ContinuousClock.now < end {
                try connection.write(ProviderSays.piece("x"))
                _ = connection.waitForClose(seconds: 0.1)
            }
            try connection.write(ProviderSays.streamEnd)
        }
        defer { server.stop() }
        try await TestNode.run(
            router: .testing([testProvider("a", at: server)]), configure: { $0.limits.requestSeconds = 1 }
        ) { node async throws in
            let reply = try await node.chat(#""stream":true"#, ["X-Amas-Timeout": "1"])
            #expect(reply.text.hasSuffix("data: [DONE]\n\n"))
        }
    }

    @Test("a stream whose provider falls silent ends with an error event")
    func silence() async throws {
        let server = try streaming(["x"]) { connection in
            while !connection.waitForClose(seconds: 0.1) {}
        }
        defer { server.stop() }
        let provider = try testProvider("a", at: server) { settings in
            settings.firstByteTimeoutSeconds = 20
            settings.idleTimeoutSeconds = 20
        }
        try await TestNode.run(router: .testing([provider]), configure: { $0.limits.streamSeconds = 1 }) {
            node async throws in
            let reply = try await node.chat(#""stream":true"#)
            #expect(String(decoding: reply.body, as: UTF8.self).contains("timed out (idle)"))
        }
    }
}

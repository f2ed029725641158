import LoopbackClient
import Testing

@testable import provider_sim

@Suite("Each fault does what it says")
struct FaultTests {
    private static let path = "/openai/v1/chat/completions"
    private static let whole = #"{"model":"m","messages":[{"role":"user","content":"hello"}]}"#
    private static let stream = #"{"model":"m","messages":[{"role":"user","content":"hello"}],"stream":true}"#

    /// The answer with this fault, of a connection that ends.
    private func ask(_ fault: String, _ body: String, path: String = path) async throws -> Stand.Reply {
        var reply: Stand.Reply?
        try await Stand.run { stand in
            try await stand.behave("*", #"{"faults":[\#(fault)]}"#)
            reply = try await stand.ask(path, body)
        }
        return try #require(reply)
    }

    @Test(
        "an error has the vendor's form and the code of its meaning",
        arguments: [
            ("/openai/v1/chat/completions", 429, "quota", "error.code", "insufficient_quota"),
            ("/openai/v1/chat/completions", 429, "rate", "error.code", "rate_limit_exceeded"),
            ("/openai/v1/chat/completions", 400, "context", "error.code", "context_length_exceeded"),
            ("/kimi/v1/chat/completions", 429, "quota", "error.type", "exceeded_current_quota_error"),
            ("/kimi/v1/chat/completions", 429, "capacity", "error.type", "engine_overloaded_error"),
            ("/glm/api/paas/v4/chat/completions", 429, "quota", "error.code", "1113"),
            ("/glm/api/paas/v4/chat/completions", 429, "concurrency", "error.code", "1302"),
            ("/anthropic/v1/messages", 529, "capacity", "error.type", "overloaded_error"),
            ("/gemini/v1beta/models/m:generateContent", 429, "rate", "error.status", "RESOURCE_EXHAUSTED"),
            ("/cohere/v2/chat", 402, "quota", "message", nil),
            ("/chutes/v1/chat/completions", 503, "capacity", "detail", nil),
            ("/ollama/api/chat", 500, "policy", "error", nil),
            ("/nvidia/v1/chat/completions", 402, "quota", "detail", nil),
        ])
    func errors(path: String, status: Int, body: String, place: String, code: String?) async throws {
        let reply = try await ask(
            #"{"kind":"status","status":\#(status),"body":"\#(body)"}"#, Self.whole, path: path)
        let found = try #require(reply.json?.at(place)?.string)
        #expect(reply.status == status && found == code ?? found)
    }

    @Test(
        "the wait is said in every form",
        arguments: [
            ("5", "retry-after: 5\r\n"), ("ms:250", "retry-after-ms: 250\r\n"),
            ("x-ms:40", "x-ms-retry-after-ms: 40\r\n"),
            ("date", " gmt\r\nretry-after: "), ("reset:179.5", "x-ratelimit-reset-requests: 2m59.5s\r\n"),
        ])
    func retryAfter(form: String, line: String) async throws {
        let fault = #"{"kind":"status","status":429,"retry_after":"\#(form)"}"#
        #expect(try await ask(fault, Self.whole).headers.contains(line))
        let gemini = try await ask(fault, "{}", path: "/gemini/v1beta/models/m:generateContent")
        #expect(gemini.text.contains("retryDelay") && !gemini.headers.contains("retry-after"))
    }

    @Test("a limit that begins anew is one that is used up")
    func usedUp() async throws {
        let headers = try await ask(#"{"kind":"status","status":429,"retry_after":"reset"}"#, Self.whole).headers
        #expect(headers.contains("x-ratelimit-remaining-requests: 0\r\n") && !headers.contains("999"))
    }

    @Test("a reset gives nothing, a cut a part, whole or streamed")
    func broken() async throws {
        #expect(try await ask(#"{"kind":"reset"}"#, Self.whole).status == 0)
        let cut = try await ask(#"{"kind":"cut"}"#, Self.whole)
        #expect(cut.status == 200 && !cut.isWhole && !cut.text.isEmpty && cut.json == nil)
        let stream = try await ask(#"{"kind":"cut","after_chunks":3}"#, Self.stream)
        #expect(stream.data.count == 3 && !stream.isWhole)
    }

    @Test("answers that are whole but wrong")
    func wrong() async throws {
        let malformed = try await ask(#"{"kind":"malformed"}"#, Self.whole)
        #expect(malformed.isWhole && malformed.json == nil && !malformed.text.isEmpty)
        let event = try await ask(#"{"kind":"malformed","after_chunks":2}"#, Self.stream)
        #expect(event.isWhole && event.data.map { JSON($0) != nil } == [true, true, false])
        let page = try await ask(#"{"kind":"content_type"}"#, Self.whole)
        #expect(page.status == 200 && page.headers.contains("text/html"))
        let empty = try await ask(#"{"kind":"empty"}"#, Self.whole)
        #expect(empty.json?.at("choices.0.message.content")?.string == "")
        #expect(try await ask(#"{"kind":"in_band"}"#, Self.whole).json?["error"] != nil)
    }

    @Test(
        "an error comes within a stream in the vendor's way",
        arguments: [
            ("/openai/v1/chat/completions", "data: {\"error\":"),
            ("/gpt-oss/api/v1/chat/completions", "\"finish_reason\":\"error\""),
            ("/anthropic/v1/messages", "event: error\n"), ("/cohere/v2/chat", "\"finish_reason\":\"ERROR\""),
            ("/ollama/api/chat", "\n{\"error\":"),
        ])
    func inBand(path: String, mark: String) async throws {
        let body = Self.stream.dropLast() + #","max_tokens":100}"#
        let reply = try await ask(#"{"kind":"in_band","after_chunks":2}"#, String(body), path: path)
        #expect(reply.status == 200 && reply.isWhole && reply.text.contains(mark))
    }

    @Test("what never ends goes on until the client leaves", arguments: ["hang", "stall", "slow", "huge"])
    func endless(kind: String) async throws {
        try await Stand.run { stand in
            try await stand.behave("openai", #"{"chunk_ms":1000,"faults":[{"kind":"\#(kind)"}]}"#)
            let connection = try await stand.connect()
            try await connection.send(stand.request(Self.path, Self.stream))
            // A second request waits for the end of the first and is never counted.
            try await connection.send(stand.request(Self.path, Self.stream))
            let wanted = ["hang": 0, "huge": 1 << 20][kind] ?? 100
            while connection.buffer.count < wanted { try #require(await connection.readMore()) }
            while try await stand.control("openai")["in_flight"]?.integer != 1 {}
            connection.close()
            while try await stand.control("openai")["in_flight"]?.integer != 0 {}
            let counts = try await stand.control("openai")
            #expect(["calls", "faulted", "cancelled"].map { counts[$0]?.integer } == [1, 1, 1])
        }
    }

    @Test("a TLS greeting is answered with what is no TLS")
    func tls() async throws {
        try await Stand.run { stand in
            let connection = try await RawConnection.open(port: stand.server.tlsFaultPort)
            try await connection.send([0x16, 3, 1, 0, 1, 1])
            while await connection.readMore() {}
            #expect(connection.buffer.first != 0x16 && !connection.buffer.isEmpty)
        }
    }
}

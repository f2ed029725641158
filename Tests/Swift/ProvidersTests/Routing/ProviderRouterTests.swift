import LoopbackServer
import Synchronization
import Testing

@testable import Providers

@Suite("The router, against real servers", .timeLimit(.minutes(2)))
struct ProviderRouterTests {
    /// A short budget could end a request before every provider has failed, and the first would then be blamed alone.
    private var withBriefRetries: RoutingOptions {
        var options = RoutingOptions(account: account)
        options.retryTime = .milliseconds(300)
        return options
    }

    @Test("the next provider answers where one fails, in whatever way, and every attempt is told")
    func fallback() async throws {
        let servers = [
            try answering(500, "broken"), try answering(429, "slow down", headers: ["Retry-After: 90"]),
            try answering(401, #"{"error":{"message":"bad key key-of-E"}}"#), try answering(404, "no such model"),
            try answering(200, "{"),
            try LoopbackServer { connection, _ in
                connection.resetOnClose()
                return .close
            }, try answering(),
        ]
        defer { for server in servers { server.stop() } }
        let list = servers.enumerated().map { index, server in
            settings("p\(index)", at: server) {
                $0.apiKeyEnv = ["E"]
                price(1, 0)(&$0)
            }
        }
        let answer = try await withRouter(list) { try await $0.complete(question, RoutingOptions(account: account)) }
        #expect(answer.provider == ProviderID("p6") && answer.value.text == "hello")
        #expect(
            answer.attempts.map(\.outcomeName) == [
                "server_error", "limited_rate", "credential_rejected", "unknown_model", "malformed_response",
                "connection_lost", "completed",
            ])
        // The provider with the malformed response bills its call, estimated at one token.
        #expect(answer.cost == MicroUSD(101))
        #expect(answer.attempts.allSatisfy { $0.errorText?.contains("key-of-E") != true })
    }

    @Test("a refused key is followed by the next one, and not asked with again")
    func keys() async throws {
        let used = Mutex<[String]>([])
        let server = try LoopbackServer { connection, request in
            let key = request["authorization"] ?? ""
            used.withLock { $0.append(key) }
            try connection.respond(key.hasSuffix("GOOD") ? 200 : 401, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        let notices = Mutex<[ProviderNotice]>([])
        let hooks = ProviderRouter.Hooks(notice: { notice in notices.withLock { $0.append(notice) } })
        try await withRouter([settings("p", at: server) { $0.apiKeyEnv = ["BAD", "GOOD"] }], hooks: hooks) { router in
            for _ in 0..<3 { _ = try await router.complete(question, RoutingOptions(account: account)) }
        }
        // The second call with the refused key is the probe.
        #expect(
            used.withLock { $0 } == ["Bearer key-of-BAD", "Bearer key-of-BAD"]
                + [String](repeating: "Bearer key-of-GOOD", count: 3))
        let isTold = notices.withLock { notices in
            notices.contains { if case .keyRefused(_, _, .rejected, _) = $0 { true } else { false } }
        }
        #expect(isTold, "the other nodes shall know")
    }

    @Test("a stream changes its provider until its first word and never after")
    func streams() async throws {
        @Sendable func chunk(_ text: String) -> String {
            "data: {\"choices\":[{\"delta\":{\"content\":\"\(text)\"}}]}\n\n"
        }
        let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n"
        let silent = try LoopbackServer { connection, _ in
            try connection.write(head + ": waiting\n\ndata: {\"choices\":[{\"delta\":{\"role\":\"assistant\"}}]}\n\n")
            return .close
        }
        let breaksOff = try LoopbackServer { connection, _ in
            try connection.write(head + chunk("half"))
            return .close
        }
        let whole = try LoopbackServer { connection, _ in
            try connection.write(head + chunk("never") + "data: [DONE]\n\n")
            return .close
        }
        defer { for server in [silent, breaksOff, whole] { server.stop() } }
        let list = [("a", silent), ("b", breaksOff), ("c", whole)].map { settings($0, at: $1) }
        try await withRouter(list) { router in
            let stream = try await router.stream(question, RoutingOptions(account: account))
            #expect(stream.provider == ProviderID("b"))
            var text = ""
            var failure: ProviderFailure?
            do throws(ProviderFailure) {
                for try await event in stream { if case .text(let more) = event { text += more } }
            } catch {
                failure = error
            }
            #expect(text == "half" && failure?.kind == "connection_lost")
            #expect(whole.accepted == 0)
        }
    }

    @Test("a request that fails everywhere closes nobody; a provider that fails where others answer is closed")
    func poison() async throws {
        let servers = [try answering(500, "what?"), try answering(500, "what?"), try answering()]
        defer { for server in servers { server.stop() } }
        let list = zip(["a", "b", "c"], servers).map { settings($0, at: $1) }
        try await withRouter(list) { router in
            var options = withBriefRetries
            options.providers = [ProviderID("a"), ProviderID("b")]
            for _ in 0..<6 {
                let failure = await #expect(throws: RoutingError.self) { try await router.complete(question, options) }
                #expect(failure?.attempts.prefix(2).map(\.outcomeName) == ["server_error", "server_error"])
            }
            #expect(router.trips.isEmpty)
            for _ in 0..<5 { _ = try await router.complete(question, RoutingOptions(account: account)) }
            // The last failure counts after its probe.
            while router.trips.count < 2 { try await Task.sleep(for: .milliseconds(5)) }
            #expect(Set(router.trips.map(\.provider)) == [ProviderID("a"), ProviderID("b")])
        }
    }

    @Test(
        "what our own limit has cut the next provider writes to the end; if there is none, a part is better than nothing"
    )
    func cutAnswer() async throws {
        let short = try answering(200, #"{"choices":[{"message":{"content":"hel"},"finish_reason":"length"}]}"#)
        let whole = try answering()
        defer { for server in [short, whole] { server.stop() } }
        let list = [settings("a", at: short) { $0.maxOutputTokens = 1 }, settings("b", at: whole)]
        try await withRouter(list) { router in
            var options = RoutingOptions(account: account)
            let first = try await router.complete(question, options).value.text
            #expect(first == "hello")
            var limited = question
            limited.maximumOutputTokens = 1
            let second = try await router.complete(limited, options).value.text
            #expect(second == "hel", "as the client wants it")
            options.providers = [ProviderID("a")]
            let third = try await router.complete(question, options).value.text
            #expect(third == "hel")
        }
    }

    @Test("while nobody answers anybody, a request asks everybody once and gives up")
    func outage() async throws {
        let servers = [try answering(503, "down"), try answering(503, "down")]
        defer { for server in servers { server.stop() } }
        try await withRouter(zip(["a", "b"], servers).map { settings($0, at: $1) }) { router in
            for _ in 0..<5 {
                await #expect(throws: RoutingError.self) { try await router.complete(question, withBriefRetries) }
            }
            let failure = await #expect(throws: RoutingError.self) {
                try await router.complete(question, RoutingOptions(account: account, budget: .seconds(3_600)))
            }
            #expect(failure?.attempts.count == 2)
        }
    }

    @Test("an agent accepts an empty response only after a tool's result")
    func emptyAnswer() async throws {
        let server = try answering(200, #"{"choices":[{"message":{"content":""},"finish_reason":"stop"}]}"#)
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            var request = question
            request.messages.append(
                ChatMessage(.assistant, "", toolCalls: [ToolCall(id: "1", name: "f", arguments: "{}")]))
            request.answerTokens = 100
            request.messages.append(ChatMessage(.tool, "done", toolCallID: "1"))
            let answer = try await router.complete(request, RoutingOptions(account: account))
            #expect(answer.value.text.isEmpty)
            var report = question
            report.answerTokens = 100
            for _ in 0..<6 {
                await #expect(throws: RoutingError.self) {
                    try await router.complete(report, RoutingOptions(account: account))
                }
            }
            #expect(router.trips.isEmpty, "an empty answer is no illness")
        }
    }

    @Test("a request that waits for an open circuit goes on when that is closed", .timeLimit(.minutes(1)))
    func reopened() async throws {
        let server = try answering()
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            let open = ProviderStanding(breaker: .open, dueAt: ContinuousClock.now + .seconds(1_000), epoch: 1)
            router.follow([ProviderID("a"): open], nodes: [1])
            let request = Task {
                try await router.complete(question, RoutingOptions(account: account, budget: .seconds(2_000)))
            }
            while router.alarms.sleeperCount == 0 { try await Task.sleep(for: .milliseconds(5)) }
            router.follow([:], nodes: [1])
            #expect(try await request.value.value.text == "hello")
        }
    }

    @Test("a request of which nobody is left says why: the request's own fault, or that of the providers")
    func errors() async throws {
        let wrong = try answering(400, "what?")
        let down = try answering(503, "down")
        defer { for server in [wrong, down] { server.stop() } }
        func failure(_ list: [ProviderSettings]) async throws -> RoutingError? {
            try await withRouter(list) { router in
                do throws(RoutingError) {
                    _ = try await router.complete(question, RoutingOptions(account: account, budget: .seconds(4)))
                    return nil
                } catch {
                    return error
                }
            }
        }
        guard case .refused(.invalid, _, let attempts)? = try await failure([settings("a", at: wrong)]) else {
            Issue.record("not refused")
            return
        }
        #expect(attempts.count == 1)
        guard case .exhausted(let tries)? = try await failure([settings("a", at: down)]) else {
            Issue.record("not exhausted")
            return
        }
        #expect(tries.count > 1, "it is asked again as long as there is time")
        guard case .noProvider? = try await failure([]) else {
            Issue.record("nobody is configured")
            return
        }
    }
}

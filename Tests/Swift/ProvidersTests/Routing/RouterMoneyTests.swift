import JSON
import LoopbackServer
import Testing

@testable import Providers

@Suite("What the router spends, and what it keeps to spend less", .timeLimit(.minutes(2)))
struct RouterMoneyTests {
    @Test("an answer is kept for those who ask for that, and only for the same question of the same account")
    func cache() async throws {
        let server = try answering()
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(1, 1))]) { router in
            var options = RoutingOptions(account: account)
            _ = try await router.complete(question, options)
            options.cacheLifetime = .seconds(600)
            for _ in 0..<3 { _ = try await router.complete(question, options) }
            let kept = try await router.complete(question, options)
            #expect(kept.attempts.isEmpty && kept.cost == .zero && kept.value.text == "hello")
            options.account = SpendingAccount(principal: "somebody else")
            _ = try await router.complete(question, options)
            let calls = router.overview[0].own.completed
            #expect(calls == 3)
        }
    }

    @Test("who has spent the day's money is refused before anything is called, and a dear provider is passed over")
    func money() async throws {
        let server = try answering()
        defer { server.stop() }
        let dear = settings("dear", at: server, change: price(0, 1_000))
        let cheap = settings("cheap", at: server, change: price(0, 1))
        var limits = RouterSettings()
        limits.dailyLimitPerPrincipal = MicroUSD(1_000_000)
        let log = TestSpendingLog(spent: [account.principal: MicroUSD(999_995)])
        let hooks = ProviderRouter.Hooks(spendingLog: { log })
        try await withRouter([dear, cheap], limits, hooks: hooks) { router in
            var options = RoutingOptions(account: account)
            options.maximumCost = MicroUSD(10_000)
            let answer = try await router.complete(question, options)
            #expect(answer.provider == ProviderID("cheap") && answer.attempts.first?.outcome == .skipped(.budget))
            // Those ten tokens were the last that the day allowed, though the log does not say so yet.
            await #expect(throws: RoutingError.self) { try await router.complete(question, options) }
            options.account = SpendingAccount(principal: "rich")
            _ = try await router.complete(question, options)
            let spending = try #require(router.spendingReports(accountsPerReport: 10).first).spending
            #expect(spending[account.principal]?.cost == MicroUSD(10) && spending.count == 2)
        }
    }

    @Test("requests wait for the reservations of others, and a cancelled one leaves the queue")
    func reservation() async throws {
        let gate = Gate()
        let server = try LoopbackServer { connection, _ in
            gate.wait()
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        var limits = RouterSettings()
        limits.dailyLimitPerPrincipal = MicroUSD(1_000_000)
        var bounded = question
        bounded.maximumOutputTokens = 1_000
        let request = bounded
        // Each request reserves 0.4 dollars.
        try await withRouter([settings("a", at: server, change: price(0, 400))], limits) { router in
            let calls = (0..<10).map { _ in
                Task { try await router.complete(request, RoutingOptions(account: account)) }
            }
            while router.callsWaitingForBudgets < 7 { try await Task.sleep(for: .milliseconds(5)) }
            let leaving = Task { try await router.complete(request, RoutingOptions(account: account)) }
            while router.callsWaitingForBudgets < 8 { try await Task.sleep(for: .milliseconds(5)) }
            leaving.cancel()
            await #expect(throws: RoutingError.cancelled([])) { try await leaving.value }
            #expect(router.callsWaitingForBudgets == 7)
            gate.open()
            for call in calls { #expect(try await call.value.cost == MicroUSD(4_000)) }
        }
    }

    @Test("a whole answer whose provider does not count is paid by what was asked and what came")
    func uncounted() async throws {
        let words = String(repeating: "word", count: 500)
        let server = try answering(200, #"{"choices":[{"message":{"content":"\#(words)"},"finish_reason":"stop"}]}"#)
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(0, 1))]) { router in
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.cost == MicroUSD(500))
        }
    }

    @Test("the limit on a request's cost counts its tools, and what the attempts before have used")
    func costOfAll() async throws {
        let server = try answering()
        let useless = try answering(
            200,
            #"{"choices":[{"message":{"content":""},"finish_reason":"length"}],"usage":{"prompt_tokens":900000,"completion_tokens":0}}"#
        )
        defer { for server in [server, useless] { server.stop() } }
        var options = RoutingOptions(account: account, budget: .seconds(5))
        options.maximumCost = MicroUSD(1_000_000)
        let list = [settings("a", at: useless, change: price(1, 0)), settings("b", at: server, change: price(1, 0))]
        try await withRouter(list) { router in
            var long = question
            long.tools = [
                ToolDefinition(name: "f", parameters: ["type": .string(String(repeating: "x", count: 2_000_000))])
            ]
            let answer = try await router.complete(question, options)
            #expect(answer.provider == ProviderID("b"))
            options.maximumCost = MicroUSD(400_000)
            await #expect(throws: RoutingError.self) { try await router.complete(long, options) }
            options.maximumCost = MicroUSD(900_000)
            await #expect(throws: RoutingError.self) { try await router.complete(question, options) }
        }
    }

    @Test("numbers that nobody could mean are refused, or taken for the greatest that somebody could")
    func extremes() async throws {
        let server = try answering(
            200,
            """
            {"choices":[{"message":{"content":"x"},"finish_reason":"stop"}],"usage":{"prompt_tokens":\(Int.max),"completion_tokens":\(Int.max)}}
            """)
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(1, 1))]) { router in
            var request = question
            request.maximumOutputTokens = .max
            await #expect(throws: RoutingError.self) {
                try await router.complete(request, RoutingOptions(account: account))
            }
            for _ in 0..<3 { _ = try await router.complete(question, RoutingOptions(account: account)) }
            router.receive(router.report(), from: 2)
            #expect(router.overview[0].figures.inputTokens > 0)
        }
    }

    @Test("who leaves a stream before the provider has counted pays for what was asked and what came")
    func leftStream() async throws {
        let server = try LoopbackServer { connection, _ in
            let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
            try connection.write(head + "data: {\"choices\":[{\"delta\":{\"content\":\"some words\"}}]}\n\n")
            _ = connection.waitForClose(seconds: 60)
            return .close
        }
        defer { server.stop() }
        let long = ChatRequest([ChatMessage(.user, String(repeating: "word ", count: 4_000))])
        try await withRouter([settings("a", at: server, change: price(1, 1))]) { router in
            do {
                let stream = try await router.stream(long, RoutingOptions(account: account))
                _ = try await stream.events()
            }
            let reports = router.spendingReports(accountsPerReport: 1)
            #expect(try #require(reports.first?.spending[account.principal]).cost >= MicroUSD(5_000))
            #expect(router.spendingReports(accountsPerReport: 1) == reports, "until the log has it")
            router.settleSpending(1)
            #expect(router.spendingReports(accountsPerReport: 1).isEmpty)
        }
    }
}

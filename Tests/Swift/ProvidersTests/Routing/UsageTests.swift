import LoopbackServer
import Synchronization
import Testing

@testable import Providers

@Suite("Usage records and quotas", .timeLimit(.minutes(2)))
struct UsageTests {
    private final class Records: Sendable {
        private let records = Mutex<[UsageRecord]>([])

        init(of router: ProviderRouter) {
            router.observeUsage { record in self.records.withLock { $0.append(record) } }
        }

        var all: [UsageRecord] { records.withLock { $0 } }
    }

    /// Runs a request, and checks that its bill, the usage ledger and the spending limits have the same amounts.
    private func billed(
        _ providers: [ProviderSettings], _ request: (ProviderRouter, RoutingOptions) async throws -> Void
    ) async throws -> Bill {
        try await withRouter(providers) { router in
            let records = Records(of: router)
            let bill = Bill()
            var options = RoutingOptions(account: account)
            options.bill = bill
            try await request(router, options)
            #expect(records.all.reduce(.zero) { $0 + $1.cost } == bill.cost)
            #expect(records.all.compactMap(\.usage).reduce(TokenUsage(input: 0, output: 0), +) == bill.usage)
            let limits = try #require(router.spendingReports(accountsPerReport: 1).first?.spending[account.principal])
            #expect(limits.cost == bill.cost)
            #expect(limits.inputTokens == bill.usage.input && limits.outputTokens == bill.usage.output)
            return bill
        }
    }

    @Test("a request is billed for the batches that succeeded before one failed")
    func failedBatch() async throws {
        let hasAnswered = Atomic(false)
        let server = try LoopbackServer { connection, _ in
            if !hasAnswered.exchange(true, ordering: .relaxed) {
                try connection.respond(200, #"{"data":[{"index":0,"embedding":[1]}],"usage":{"prompt_tokens":70}}"#)
            } else {
                try connection.respond(400, #"{"error":{"message":"invalid input"}}"#)
            }
            return .keep
        }
        defer { server.stop() }
        let provider = settings("a", at: server) { settings in
            settings.embeddingModel = "vectors"
            settings.embeddingBatch = 1
            settings.embeddingUSDPerMillionTokens = 1
        }
        let bill = try await billed([provider]) { router, options in
            await #expect(throws: RoutingError.self) { try await router.embed(EmbeddingRequest(["a", "b"]), options) }
        }
        #expect(bill.cost == MicroUSD(70))
    }

    @Test("a stream is billed once, with the attempt that failed before it", arguments: [true, false])
    func streamAfterFailover(isReadToEnd: Bool) async throws {
        let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n"
        let silent = try LoopbackServer { connection, _ in
            try connection.write(head + #"data: {"choices":[{"delta":{"role":"assistant"}}]}"# + "\n\n")
            return .close
        }
        let whole = try LoopbackServer { connection, _ in
            let chunk = #"data: {"choices":[{"delta":{"content":"hi"},"finish_reason":"stop"}]}"#
            try connection.write(head + chunk + "\n\ndata: [DONE]\n\n")
            return .close
        }
        defer { for server in [silent, whole] { server.stop() } }
        let providers = [("a", silent), ("b", whole)].map { settings($0, at: $1, change: price(1, 1)) }
        let bill = try await billed(providers) { router, options in
            let stream = try await router.stream(question, options)
            while try await stream.events() != nil, isReadToEnd {}
            stream.close()
        }
        #expect(bill.usage.input == 2 * question.estimatedTokens)
    }

    @Test("a probe has a record, whether it succeeds or fails", arguments: [(200, "completed"), (500, "server_error")])
    func probe(status: Int, expected: String) async throws {
        let server = try answering(status)
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            let records = Records(of: router)
            let provider = router.providers[0]
            _ = await router.probe(provider.id)
            let rows = records.all.map { [$0.account.principal, $0.model, $0.status] }
            #expect(rows == [["(probe)", provider.model, expected]])
        }
    }

    @Test("a token bucket drains, ignores old readings and follows the month in both directions")
    func bucket() {
        let start = ContinuousClock.now
        var used = Quota.Used()
        used.tokens = 5_000
        var bucket = TokenBucket(used, at: start)
        let steps: [(seconds: Int, month: Int, tokens: Int, level: Double)] = [
            (0, 0, 5_900, 900), (30, 0, 5_900, 600), (30, 0, 5_000, 600), (30, 1, 50, 650), (30, 0, 5_900, 650),
            (600, 1, 60, 10), (660, 0, 5_960, 0), (660, 0, 6_000, 40),
        ]
        for step in steps {
            used.month = step.month
            used.tokens = step.tokens
            bucket.observe(used, drainingPerMinute: 600, at: start + .seconds(step.seconds))
            #expect(bucket.level == step.level)
        }
    }

    @Test("the intersection of two model lists allows exactly what both allow")
    func intersection() {
        let lists: [[String]?] = [nil, [], ["*"], ["a"], ["a*"], ["ab*", "b"], ["abc"]]
        let all = lists.map { models in
            var limits = UsageLimits()
            limits.models = models
            return limits
        }
        for first in all {
            for second in all {
                let models = ["a", "ab", "abc", "b", "c"]
                let expected = models.filter(first.allows).filter(second.allows)
                let allowed = models.filter(first.intersection(second).allows)
                #expect(allowed == expected)
            }
        }
    }
}

import LoopbackServer
import Testing

@testable import Providers

@Suite("Estimates, and costs below a micro-dollar", .timeLimit(.minutes(2)))
struct EstimateTests {
    private func record(_ usage: TokenUsage, seconds: Int) throws -> UsageRecord {
        UsageRecord(
            .succeeded, usage, of: try provider(.openAIChat), kind: .stream, latency: .seconds(seconds), for: account)
    }

    @Test(
        "reasoning without a trace is estimated from the time, up to the last response's length and the limit",
        arguments: [(10, 99_000, 2_000), (500, 99_000, 8_000), (10, 300, 300), (0, 99_000, 5)])
    func hiddenReasoning(seconds: Int, limit: Int, expected: Int) throws {
        var history = UsageHistory()
        history.learn(from: try record(TokenUsage(input: 9, output: 8_000, reasoning: 7_900), seconds: 40), at: .now)
        let left = try record(.estimate(input: 9, output: 5), seconds: seconds)
        #expect(history.improvedUsage(of: left, outputLimit: limit, at: .now)?.output == expected)
    }

    @Test("a stream that is stopped before its first token may have reasoned, unless its model is known not to")
    func stoppedInSilence() throws {
        var history = UsageHistory()
        let silent = try record(.estimate(input: 9, output: 0), seconds: 20)
        func output(limit: Int) -> Int? {
            history.improvedUsage(of: silent, outputLimit: limit, isStopped: true, at: .now)?.output
        }
        #expect([output(limit: 99_000), output(limit: 300), output(limit: 0)] == [2_000, 300, 0])
        history.learn(from: try record(TokenUsage(input: 9, output: 50), seconds: 1), at: .now)
        #expect(output(limit: 99_000) == 0)
    }

    @Test("the loser of a hedge is estimated at the winner's counts")
    func hedge() async throws {
        let silent = try LoopbackServer { connection, _ in
            _ = connection.waitForClose(seconds: 60)
            return .close
        }
        let winner = try answering()
        defer { for server in [silent, winner] { server.stop() } }
        let list = [settings("a", at: silent, change: price(2, 2)), settings("b", at: winner, change: price(1, 1))]
        try await withRouter(list) { router in
            var options = RoutingOptions(account: account)
            options.retryTime = .milliseconds(200)
            let answer = try await router.complete(question, options)
            let loser = try #require(answer.attempts.first { $0.outcome == .overtaken })
            #expect(loser.usage == TokenUsage.estimate(input: 100, output: 10))
            #expect(answer.cost == MicroUSD(330))
        }
    }

    @Test("the bills of a task's small calls add up to their exact sum")
    func smallCalls() async throws {
        let server = try answering()
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(0, 0.03))]) { router in
            var options = RoutingOptions(account: account)
            options.account.attribution = Attribution(step: .init(taskID: "task", agent: "agent", workerKeyID: nil))
            var total: Int64 = 0
            for _ in 0..<10 {
                let bill = Bill()
                options.bill = bill
                _ = try await router.complete(question, options)
                total += bill.cost.amount
            }
            #expect(total == 3)
        }
    }
}

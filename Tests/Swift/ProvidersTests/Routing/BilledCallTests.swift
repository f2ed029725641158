import LoopbackServer
import Testing

@testable import Providers

@Suite("Calls that a provider bills in unusual ways", .timeLimit(.minutes(2)))
struct BilledCallTests {
    @Test("an unreadable response is booked at its counts, and retried only twice")
    func unreadableResponse() async throws {
        let server = try answering(200, #"{"choices":[],"usage":{"prompt_tokens":5,"completion_tokens":20000}}"#)
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(0, 1))]) { router in
            let failure = await #expect(throws: RoutingError.self) {
                try await router.complete(question, RoutingOptions(account: account))
            }
            #expect(failure?.attempts.map(\.cost.amount) == [20_000, 20_000, 20_000])
        }
    }

    @Test("tokens that only the total has are output")
    func total() async throws {
        let choice = #"{"message":{"content":"hello"},"finish_reason":"stop"}"#
        let usage = #"{"prompt_tokens":10,"completion_tokens":20,"total_tokens":530}"#
        let server = try answering(200, #"{"choices":[\#(choice)],"usage":\#(usage)}"#)
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(0, 1))]) { router in
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.cost == MicroUSD(520))
        }
    }

    @Test("under a budget, a call whose request has ended is booked at its real counts", arguments: [false, true])
    func abandonedCall(isCancelled: Bool) async throws {
        let gate = Gate()
        let received = Journal<Int>()
        let server = try LoopbackServer { connection, _ in
            received.add(1)
            gate.wait()
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        var limits = RouterSettings()
        limits.dailyLimitPerPrincipal = MicroUSD(1_000_000)
        var finishing = RoutingOptions(account: account, budget: .seconds(isCancelled ? 60 : 3))
        finishing.finishesAbandonedCalls = true
        let options = finishing
        try await withRouter([settings("a", at: server, change: price(1, 1))], limits) { router in
            let request = Task { try await router.complete(question, options) }
            while received.events.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
            if isCancelled { request.cancel() }
            await #expect(throws: RoutingError.self) { try await request.value }
            gate.open()
            while router.overview[0].own.costMicroUSD == 0 { try await Task.sleep(for: .milliseconds(5)) }
            #expect(router.overview[0].own.costMicroUSD == 110)
        }
    }
}

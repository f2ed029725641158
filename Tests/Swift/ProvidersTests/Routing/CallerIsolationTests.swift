import LoopbackServer
import Synchronization
import Testing

@testable import Providers

@Suite("A request that makes a healthy provider fail", .timeLimit(.minutes(2)))
struct CallerIsolationTests {
    private let provoking = ChatRequest([ChatMessage(.user, "provoke")])

    @Test("does not open the circuit")
    func serverError() async throws {
        let server = try LoopbackServer { connection, request in
            try connection.respond(request.text.contains("provoke") ? 500 : 200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            var once = RoutingOptions(account: account)
            once.retryTime = .zero
            for _ in 0..<20 {
                await #expect(throws: RoutingError.self) { try await router.complete(provoking, once) }
                while router.state.withLock({ $0.board.gates[0].breaker.confirmation.pending > 0 }) {
                    try await Task.sleep(for: .milliseconds(5))
                }
                #expect(router.trips.isEmpty)
            }
            let answer = try await router.complete(question, once)
            #expect(answer.attempts.count == 1)
        }
    }

    @Test("is counted too seldom to open the circuit on any number of nodes", arguments: 1...7)
    func unconfirmedFailures(nodes: Int) {
        let policy = BreakerPolicy()
        let start = ContinuousClock.now
        var confirmation = FailureConfirmation()
        let counted = (0..<20).count { minute in
            confirmation.admitFailure(followsSuccess: false, policy, nodes: nodes, at: start + .seconds(60 * minute))
        }
        #expect(counted * nodes < policy.failuresInRow)
        confirmation.probeFailed(at: start)
        let counts = confirmation.admitFailure(followsSuccess: false, policy, nodes: nodes, at: start)
        #expect(counts)
    }

    @Test("does not keep others from a suspected provider with its long calls")
    func longCalls() async throws {
        let received = Journal<Int>()
        let server = try LoopbackServer { connection, request in
            if request.text.contains("lengthy") {
                received.add(1)
                _ = connection.waitForClose(seconds: 60)
                return .close
            }
            try connection.respond(request.text.contains("provoke") ? 500 : 200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            var once = RoutingOptions(account: account)
            once.retryTime = .zero
            await #expect(throws: RoutingError.self) { try await router.complete(provoking, once) }
            let lengthy = ChatRequest([ChatMessage(.user, "lengthy")])
            let calls = (0..<2).map { _ in Task { try await router.complete(lengthy, RoutingOptions(account: account)) }
            }
            defer { for call in calls { call.cancel() } }
            while received.events.count < 2 { try await Task.sleep(for: .milliseconds(5)) }
            let answer = try await router.complete(question, RoutingOptions(account: account, budget: .seconds(20)))
            #expect(answer.value.text == "hello")
        }
    }

    @Test("pauses the model only with its first rate limit")
    func repeatedRateLimit() async throws {
        let server = try LoopbackServer { connection, request in
            if request.text.contains("provoke") {
                try connection.write("HTTP/1.1 429 Too Many Requests\r\nRetry-After: 2\r\nContent-Length: 2\r\n\r\n{}")
            } else {
                try connection.respond(200, openAIAnswer)
            }
            return .keep
        }
        defer { server.stop() }
        let pauses = Journal<ProviderID>()
        let hooks = ProviderRouter.Hooks(notice: { if case .keyLimited(let id, _, _) = $0 { pauses.add(id) } })
        try await withRouter([settings("a", at: server)], hooks: hooks) { router in
            await #expect(throws: RoutingError.self) {
                try await router.complete(provoking, RoutingOptions(account: account, budget: .seconds(6)))
            }
            #expect(pauses.events.count == 1)
        }
    }
}

import Egress
import Glibc
import LoopbackServer
import Synchronization
import Testing

@testable import Providers

@Suite("How long the router waits, and for whom", .timeLimit(.minutes(2)))
struct RouterTimeTests {
    @Test("a provider that keeps a request waiting gets company, and the first answer wins")
    func hedge() async throws {
        let isSlow = Mutex(false)
        let first = try LoopbackServer { connection, _ in
            if isSlow.withLock({ $0 }) {
                _ = connection.waitForClose(seconds: 60)
                return .close
            }
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        let second = try answering()
        defer { for server in [first, second] { server.stop() } }
        var options = RouterSettings()
        options.hedgePercent = 100
        try await withRouter([settings("a", at: first), settings("b", at: second)], options) { router in
            for _ in 0..<30 { _ = try await router.complete(question, RoutingOptions(account: account)) }
            // What nodes know of times is as of their last report.
            _ = router.report()
            isSlow.withLock { $0 = true }
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.provider == ProviderID("b"))
            #expect(answer.attempts.map(\.outcomeName) == ["completed", "overtaken"])
        }
    }

    @Test("a call that was overtaken goes on to its end: then it is known how long it took and what it cost")
    func overtaken() async throws {
        let isSlow = Mutex(false)
        let isFree = Mutex(false)
        let first = try LoopbackServer { connection, _ in
            while isSlow.withLock({ $0 }), !isFree.withLock({ $0 }) { usleep(1_000) }
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        let second = try answering()
        defer { for server in [first, second] { server.stop() } }
        var options = RouterSettings()
        options.hedgePercent = 100
        let list = [settings("a", at: first, change: price(1, 1)), settings("b", at: second)]
        try await withRouter(list, options) { router in
            for _ in 0..<30 { _ = try await router.complete(question, RoutingOptions(account: account)) }
            _ = router.report()
            isSlow.withLock { $0 = true }
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.provider == ProviderID("b") && answer.cost > .zero, "both are paid")
            isFree.withLock { $0 = true }
            while router.overview[0].own.completed < 31 { try await Task.sleep(for: .milliseconds(5)) }
            #expect(router.overview[0].own.costMicroUSD == 31 * 110 && router.overview[0].own.failed == 0)
        }
    }

    @Test("slow calls go to a second provider only as often as hedging allows", arguments: [(0, 0), (5, 1), (100, 3)])
    func takeovers(percent: Int, expected: Int) async throws {
        let gate = Gate()
        let received = Journal<Int>()
        let servers = try (0..<2).map { number in
            try LoopbackServer { connection, request in
                let isProbe = request.text.contains("Say ok.")
                if !isProbe {
                    received.add(number)
                    gate.wait()
                }
                try connection.respond(200, openAIAnswer)
                return .keep
            }
        }
        defer { for server in servers { server.stop() } }
        var limits = RouterSettings()
        limits.hedgePercent = percent
        var hurried = RoutingOptions(account: account)
        hurried.retryTime = .milliseconds(50)
        let options = hurried
        try await withRouter([settings("a", at: servers[0]), settings("b", at: servers[1])], limits) { router in
            let calls = (0..<3).map { _ in Task { try await router.complete(question, options) } }
            while received.events.count < 3 + expected { try await Task.sleep(for: .milliseconds(5)) }
            try await Task.sleep(for: .seconds(1))
            gate.open()
            for call in calls { _ = try await call.value }
            #expect(received.events.count == 3 + expected)
        }
    }

    @Test("all calls leave a provider that hangs, also beyond the allowance for hedges")
    func hangingProvider() async throws {
        let first = try LoopbackServer { connection, _ in
            _ = connection.waitForClose(seconds: 60)
            return .close
        }
        let second = try answering()
        defer { for server in [first, second] { server.stop() } }
        var hurried = RoutingOptions(account: account, budget: .seconds(10))
        hurried.retryTime = .milliseconds(50)
        let options = hurried
        try await withRouter([settings("a", at: first), settings("b", at: second)]) { router in
            let calls = (0..<10).map { _ in Task { try await router.complete(question, options) } }
            for call in calls {
                let answer = try await call.value
                #expect(answer.provider == ProviderID("b"))
            }
        }
    }

    @Test("failovers from a full provider that then responds count as hedges, and no more follow")
    func fullProvider() async throws {
        let isFull = Mutex(true)
        let first = try LoopbackServer { connection, request in
            if request.text.contains("Say ok.") { return .close }
            while isFull.withLock({ $0 }) { usleep(1_000) }
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        let second = try answering()
        defer { for server in [first, second] { server.stop() } }
        var hurried = RoutingOptions(account: account)
        hurried.retryTime = .milliseconds(50)
        let options = hurried
        try await withRouter([settings("a", at: first), settings("b", at: second)]) { router in
            let early = (0..<5).map { _ in Task { try await router.complete(question, options) } }
            for call in early { _ = try await call.value }
            isFull.withLock { $0 = false }
            while router.overview[0].own.completed < 5 { try await Task.sleep(for: .milliseconds(5)) }

            isFull.withLock { $0 = true }
            let later = (0..<5).map { _ in Task { try await router.complete(question, options) } }
            try await Task.sleep(for: .seconds(2))
            isFull.withLock { $0 = false }
            for call in later {
                let answer = try await call.value
                #expect(answer.attempts.count == 1)
            }
        }
    }

    @Test("who gives a provider little time does not close it to those who have more")
    func shortBudget() async throws {
        let server = try LoopbackServer { connection, _ in
            usleep(700_000)
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            for _ in 0..<6 {
                await #expect(throws: RoutingError.self) {
                    try await router.complete(question, RoutingOptions(account: account, budget: .milliseconds(300)))
                }
            }
            #expect(router.trips.isEmpty)
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.value.text == "hello")
        }
    }

    @Test("a model may think for longer than its first word may take")
    func thinking() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n")
            for _ in 0..<6 {
                try connection.write("data: {\"choices\":[{\"delta\":{\"reasoning_content\":\"hm\"}}]}\n\n")
                usleep(300_000)
            }
            try connection.write(
                "data: {\"choices\":[{\"delta\":{\"content\":\"yes\"},\"finish_reason\":\"stop\"}]}\n\ndata: [DONE]\n\n"
            )
            return .close
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server) { $0.firstByteTimeoutSeconds = 1 }]) { router in
            let stream = try await router.stream(question, RoutingOptions(account: account))
            var text = ""
            for try await event in stream { if case .text(let more) = event { text += more } }
            #expect(text == "yes" && stream.attempts.count == 1)
        }
    }

    @Test("a model may think in silence for longer than a stream may pause")
    func silentThinking() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n")
            usleep(2_000_000)
            try connection.write(
                "data: {\"choices\":[{\"delta\":{\"content\":\"yes\"},\"finish_reason\":\"stop\"}]}\n\ndata: [DONE]\n\n"
            )
            return .close
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server) { $0.idleTimeoutSeconds = 1 }]) { router in
            let stream = try await router.stream(question, RoutingOptions(account: account))
            #expect(stream.attempts.count == 1)
        }
    }

    @Test("the time that a request waits for its turn here is not the provider's")
    func queue() async throws {
        let server = try LoopbackServer { connection, _ in
            let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
            try connection.write(head + "data: {\"choices\":[{\"delta\":{\"content\":\"word\"}}]}\n\n")
            _ = connection.waitForClose(seconds: 60)
            return .close
        }
        defer { server.stop() }
        var limits = EgressLimits()
        limits.concurrentTransfersPerEndpoint = 1
        limits.queueWait = .seconds(60)
        try await withRouter([settings("a", at: server) { $0.firstByteTimeoutSeconds = 2 }], egress: limits) { router in
            var first: RoutedStream? = try await router.stream(question, RoutingOptions(account: account))
            let second = Task { try await router.stream(question, RoutingOptions(account: account)).attempts.count }
            try await Task.sleep(for: .seconds(3))
            #expect(first != nil)
            first = nil
            #expect(try await second.value == 1)
        }
    }

    @Test("a provider whose answers were quick may take its time for a long one")
    func longAnswer() async throws {
        let isLong = Mutex(false)
        let server = try LoopbackServer { connection, _ in
            if isLong.withLock({ $0 }) { _ = connection.waitForClose(seconds: 6) }
            try connection.respond(200, openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        var options = RouterSettings()
        options.hedgePercent = 0
        try await withRouter([settings("a", at: server)], options) { router in
            for _ in 0..<30 { _ = try await router.complete(question, RoutingOptions(account: account)) }
            _ = router.report()
            isLong.withLock { $0 = true }
            let answer = try await router.complete(question, RoutingOptions(account: account))
            #expect(answer.attempts.count == 1)
        }
    }

    @Test("a stream that begins and says nothing is given up when the request's time is up")
    func silentStream() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n: waiting\n\n")
            _ = connection.waitForClose(seconds: 60)
            return .close
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            let failure = await #expect(throws: RoutingError.self) {
                try await router.stream(question, RoutingOptions(account: account, budget: .seconds(1)))
            }
            #expect(failure?.attempts.first?.outcomeName == "timeout_first_byte")
        }
    }

    @Test("whoever is cancelled waits no longer, and the provider's connection is closed")
    func cancellation() async throws {
        enum Moment { case asked, closed }
        let journal = Journal<Moment>()
        let server = try LoopbackServer { connection, _ in
            journal.add(.asked)
            if connection.waitForClose(seconds: 60) { journal.add(.closed) }
            return .close
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            let request = Task { try await router.complete(question, RoutingOptions(account: account)) }
            while journal.events.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
            request.cancel()
            await #expect(throws: RoutingError.self) { try await request.value }
            while journal.events != [.asked, .closed] { try await Task.sleep(for: .milliseconds(5)) }
        }
    }
}

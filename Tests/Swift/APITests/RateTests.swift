import Access
import LoopbackClient
import Orchestration
import Synchronization
import Testing
import TestSupport

@testable import APICore

@Suite("Limits of callers")
struct RateTests {
    private static let key = RateKey(policy: .writes, route: "create_task", caller: "user default/ann")

    private static func table(_ limit: Int, capacity: Int = 100) -> RateTable {
        var limits = RateLimits()
        limits.writes = limit
        return RateTable(limits: limits, capacity: capacity)
    }

    @Test(
        "a caller gets its limit at once, and one more whenever that share of a minute has passed",
        arguments: [1, 7, 60, 5_000])
    func limit(_ limit: Int) throws {
        var table = Self.table(limit)
        var now: UInt64 = 1_000
        for left in (0..<limit).reversed() {
            let answer = table.admit(Self.key, at: now)
            let verdict = try #require(answer)
            guard verdict.isAdmitted, verdict.remaining == UInt64(left) else {
                Issue.record("\(verdict) where \(left) are left")
                return
            }
        }
        for _ in 0..<3 {
            let answer = table.admit(Self.key, at: now)
            let refused = try #require(answer)
            #expect(!refused.isAdmitted && refused.wait <= RateTable.window / UInt64(limit))
            #expect(table.admit(Self.key, at: now + refused.wait - 1)?.isAdmitted == false)
            now += refused.wait
            #expect(table.admit(Self.key, at: now)?.isAdmitted == true)
        }
    }

    /// Nodes that tell each other what they let in, sooner or later. Beside them the bucket that a single node would
    /// have.
    private struct Nodes {
        struct Message {
            var arrivesAt: UInt64
            var to: Int
            /// When the first of the requests was let in that it tells of.
            var since: UInt64
            var reports: [RateReport]
        }

        let share: UInt64
        var tables: [RateTable]
        /// For each node the requests that others have let in and it has not heard of.
        var unheard: [UInt64]
        var untoldSince: [UInt64?]
        var messages: [Message] = []
        /// The longest that word has taken.
        var delay: UInt64 = 0
        var emptyAt: UInt64 = 0

        init(_ count: Int, limit: Int) {
            share = RateTable.window / UInt64(limit)
            tables = Array(repeating: RateTests.table(limit), count: count)
            unheard = Array(repeating: 0, count: count)
            untoldSince = Array(repeating: nil, count: count)
        }

        mutating func deliver(at now: UInt64) {
            for message in messages where message.arrivesAt <= now {
                tables[message.to].hear(message.reports, at: now)
                unheard[message.to] -= message.reports.reduce(0) { $0 + UInt64($1.requests) }
                delay = max(delay, now - message.since)
            }
            messages.removeAll { $0.arrivesAt <= now }
        }

        mutating func tell(_ node: Int, at now: UInt64, using random: inout SeededGenerator) {
            guard let since = untoldSince[node] else { return }
            untoldSince[node] = nil
            let reports = tables[node].takeNews(limit: 10)
            for other in tables.indices where other != node {
                let arrivesAt = now + UInt64.random(in: 0...3 * share, using: &random)
                messages.append(Message(arrivesAt: arrivesAt, to: other, since: since, reports: reports))
            }
        }

        /// Whether the request was rightly let in, or rightly refused.
        mutating func ask(_ node: Int, at now: UInt64) -> Bool {
            let filled = max(emptyAt, now) - now + share
            guard tables[node].admit(RateTests.key, at: now)?.isAdmitted == true else {
                return filled + delay > RateTable.window
            }
            emptyAt = now + filled
            untoldSince[node] = untoldSince[node] ?? now
            let isRight = filled <= RateTable.window + unheard[node] * share
            for other in tables.indices where other != node { unheard[other] += 1 }
            return isRight
        }
    }

    @Test("nodes let in no more than the limit and what they had not heard of, and refuse nobody who keeps to it")
    func sharedLimit() {
        var refusals = 0
        for seed in UInt64(1)...300 {
            var random = SeededGenerator(seed: seed)
            let limit = Int.random(in: 1...40, using: &random)
            var nodes = Nodes(Int.random(in: 2...5, using: &random), limit: limit)
            var now: UInt64 = 1
            for _ in 0..<400 {
                // In bursts, and on the whole a little more than is allowed.
                if Bool.random(using: &random) { now += UInt64.random(in: 0...3 * nodes.share, using: &random) }
                nodes.deliver(at: now)
                let node = Int.random(in: nodes.tables.indices, using: &random)
                let before = nodes.emptyAt
                guard nodes.ask(node, at: now) else {
                    Issue.record("seed \(seed)")
                    return
                }
                if nodes.emptyAt == before { refusals += 1 }
                if Bool.random(using: &random) { nodes.tell(node, at: now, using: &random) }
            }
        }
        #expect(refusals > 1_000, "the limit was reached")
    }

    @Test("of more callers than there is room for, those are forgotten who have asked the least")
    func room() {
        var table = Self.table(50)
        for _ in 0..<50 { _ = table.admit(Self.key, at: 1) }
        for number in 0..<10_000 {
            _ = table.admit(RateKey(policy: .writes, route: "create_task", caller: "\(number)"), at: 1)
        }
        #expect(table.count <= 100)
        let news = table.takeNews(limit: 100)
        #expect(news.count == table.count && !table.hasNews, "nothing is left of those that are forgotten")
        #expect(table.admit(Self.key, at: 1)?.isAdmitted == false)
    }

    @Test("reports arrive as they were sent, and what a newer node adds does no harm")
    func coding() {
        let reports = [
            RateReport(key: Self.key, requests: 3),
            RateReport(key: RateKey(policy: .logins, route: "log_in", caller: "2001:db8::"), requests: .max),
        ]
        let bytes = RateReport.encode(reports)
        #expect(RateReport.decode(bytes) == reports)
        #expect(RateReport.decode(bytes + [99, 0, 0, 0, 1, 0, 0]) == reports)
        #expect(RateReport.decode(Array(bytes.dropLast())) == [reports[0]])
        #expect(RateReport.decode([]).isEmpty)
    }

    @Test("a key has a limit of its own, logins of one user share theirs, and the operator's key has none")
    func callers() {
        func caller(_ name: String, _ credential: Principal.Credential) -> String? {
            RateKey.caller(Principal(name: name, credential: credential, roles: [.user]), at: "198.51.100.7")
        }
        #expect(caller("ann", .operatorKey) == nil)
        #expect(caller("ann", .login(id: "1")) == caller("ann", .login(id: "2")))
        let callers = [
            caller("ann", .login(id: "1")), caller("bob", .login(id: "1")), caller("ann", .apiKey(id: "1")),
            caller("ann", .apiKey(id: "2")), RateKey.caller(nil, at: "198.51.100.7"),
        ]
        #expect(Set(callers).count == callers.count && !callers.contains(nil))
    }

    @Test("a limit holds over all nodes together; beyond it the answer is 429 and says when to come back")
    func overNodes() async throws {
        let (here, there) = (TestCluster(), TestCluster(node: 2))
        here.others.withLock { $0 = [there] }
        defer { here.others.withLock { $0 = [] } }
        let configure: (inout APIConfiguration) -> Void = { $0.rates.reads = 3 }
        try await TestNode.run(cluster: here, configure: configure) { first async throws in
            try await TestNode.run(cluster: there, configure: configure) { second async throws in
                let (heard, signal) = AsyncStream<UInt32>.makeStream()
                // Behind the server's own handler: what is heard here has been counted.
                there.subscribe(.admissions) { _, bytes in
                    for report in RateReport.decode(bytes) { signal.yield(report.requests) }
                }
                for left in [2, 1] {
                    let reply = try await first.request("GET", "/", key: nil)
                    #expect(reply.status == 200)
                    #expect(reply.headers["ratelimit-policy"] == "\"front_page\";q=3;w=60")
                    #expect(reply.headers["ratelimit"]?.hasPrefix("\"front_page\";r=\(left);t=") == true)
                }
                var total: UInt32 = 0
                for await requests in heard {
                    total += requests
                    if total == 2 { break }
                }
                let last = try await second.request("GET", "/", key: nil)
                #expect(last.status == 200 && last.headers["ratelimit"]?.hasPrefix("\"front_page\";r=0;t=") == true)
                let refused = try await second.request("GET", "/", key: nil)
                #expect(refused.status == 429 && refused.problem == "rate_limited")
                let wait = try #require(refused.headers["retry-after"].flatMap { Int($0) })
                #expect((1...20).contains(wait) && refused.headers["ratelimit"] == "\"front_page\";r=0;t=\(wait)")
                second.server.change(RateLimits())
                #expect(try await second.request("GET", "/", key: nil).status == 200)
            }
        }
    }

    @Test("what is asked of one route leaves the others as they are, and a route may have a limit of its own")
    func routes() async throws {
        let configure: (inout APIConfiguration) -> Void = {
            $0.rates.reads = 2
            $0.rates.routes = ["list_agents": 1]
        }
        try await TestNode.runWithUsers(configure: configure) { node async throws in
            let ann = try await node.newcomer("ann", .viewer)
            for (path, statuses) in [("tasks", [200, 200, 429]), ("agents", [200, 429]), ("dead-letters", [200])] {
                for status in statuses {
                    let reply = try await node.request("GET", "/api/v1/\(path)", key: ann)
                    #expect(reply.status == status, "\(path): \(reply.text)")
                }
            }
        }
    }

    @Test("what a node tells that counts no routes yet keeps nobody out")
    func olderNodes() {
        for (name, route, caller) in [("key abc", "key", "abc"), ("198.51.100.7", "198.51.100.7", "")] {
            let bytes: [UInt8] = [1, 0, 0, 0, 9, 0, UInt8(name.utf8.count)] + Array(name.utf8)
            let key = RateKey(policy: .reads, route: route, caller: caller)
            #expect(RateReport.decode(bytes) == [RateReport(key: key, requests: 9)])
        }
    }

    @Test("an address has the limit where nobody need say who it is")
    func addresses() async throws {
        try await TestNode.run(configure: { $0.rates.reads = 1 }) { node async throws in
            for (address, status) in [
                ("198.51.100.7", 200), ("198.51.100.7", 429), ("198.51.100.8", 200),
                // One client has all addresses of its network.
                ("2001:db8::1", 200), ("2001:db8::2", 429), ("2001:db8:0:1::1", 200),
            ] {
                let reply = try await node.request("GET", "/", ["X-Forwarded-For": address], key: nil)
                #expect(reply.status == status, "\(address)")
            }
            for _ in 0..<3 {
                let reply = try await node.get("/api/v1/tasks")
                #expect(reply.status == 200 && reply.headers["ratelimit"] == nil, "the operator's key")
                #expect(try await node.request("GET", "/readyz", key: nil).status == 200)
            }
        }
    }

    @Test("many users behind one address stay logged in, however few may guess passwords there")
    func refreshes() async throws {
        try await TestNode.run(configure: { $0.rates.logins = 1 }) { node async throws in
            for (path, body, isLimited) in [
                ("refresh", #"{"refresh_token":"x"}"#, false), ("login", #"{"name":"ann","password":"x"}"#, true),
            ] {
                var status = 0
                for _ in 0..<3 {
                    status = try await node.request("POST", "/api/v1/auth/\(path)", body: body, key: nil).status
                }
                #expect((status == 429) == isLimited, "\(path)")
            }
        }
    }

    @Test("who is no trusted proxy is counted as itself, whatever it says")
    func forgedAddress() async throws {
        let configure: (inout APIConfiguration) -> Void = {
            $0.rates.reads = 1
            $0.trustedProxies = []
        }
        try await TestNode.run(configure: configure) { node async throws in
            for (address, status) in [("198.51.100.7", 200), ("198.51.100.8", 429)] {
                let headers = ["X-Forwarded-For": address, "Forwarded": "for=\(address)"]
                #expect(try await node.request("GET", "/", headers, key: nil).status == status)
            }
        }
    }
}

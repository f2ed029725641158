import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Circuit breakers")
struct BreakerTests {
    @Test("a breaker opens, waits, lets one node try, and closes after two successes")
    func life() throws {
        var cluster = try Cluster.withProviders()
        #expect(cluster.state.provider("groq") == nil)
        let opened = try cluster.open()
        #expect(opened.outcome == .done(count: 1) && opened.changedProviders == ["groq"])
        #expect(try cluster.provider().breaker == .open && cluster.provider().probe == nil)
        #expect(try cluster.provider().epoch.rawValue == opened.index.rawValue)
        #expect(cluster.state.nextTimer?.microseconds == cluster.time + 60_000_000)

        cluster.pass(milliseconds: 60_000)
        let halfOpened = try cluster.fireTimers()
        #expect(try cluster.provider().breaker == .halfOpen && cluster.provider().cause == .waited)
        #expect(try cluster.endProbe(succeeded: true).events.isEmpty)
        #expect(try cluster.provider().breaker == .halfOpen && cluster.provider().record.successes == 1)
        let closed = try cluster.endProbe(succeeded: true)
        #expect(try cluster.provider().breaker == .closed && cluster.provider().cause == .probesSucceeded)
        #expect(cluster.state.nextTimer == nil)

        let events = [opened, halfOpened, closed].flatMap(\.events)
        #expect(events.map(\.kind) == [.breakerChanged, .breakerChanged, .breakerChanged])
        #expect(events.map(\.record.provider.stateCode) == [.open, .halfOpen, .closed])
        #expect(events.map(\.record.provider.previousStateCode) == [.closed, .open, .halfOpen])
        #expect(events.first?.record.provider.message == "503 from groq")
    }

    @Test("a leader that judged by an old epoch is refused")
    func oldEpoch() throws {
        var cluster = try Cluster.withProviders()
        try cluster.halfOpen()
        #expect(try cluster.open().rejection == .stale, "it is open, and another's judgement adds nothing")
        try cluster.turn(.closeBreaker)
        #expect(try cluster.open(observing: 0).rejection == .stale)
        #expect(try cluster.provider().breaker == .closed)
        #expect(try cluster.open().outcome == .done(count: 1))
    }

    @Test("one probe at a time in the whole cluster, and the nodes take turns")
    func oneProbe() throws {
        var cluster = try Cluster.withProviders()
        try cluster.halfOpen()
        let first = try #require(try cluster.provider().probe)
        #expect(first.node == NodeID(1) && first.boot == BootID(1))
        #expect(try cluster.endProbe(epoch: first.epoch.rawValue - 1, succeeded: true).rejection == .stale)
        try cluster.endProbe(succeeded: true)
        let second = try #require(try cluster.provider().probe)
        #expect(second.node == NodeID(2) && second.epoch > first.epoch)
        #expect(try cluster.endProbe(epoch: first.epoch.rawValue, succeeded: false).rejection == .stale)
        #expect(try cluster.provider().probe == second)
    }

    @Test("who keeps the probe for too long loses it to the next node, and the provider is not blamed")
    func silentProbe() throws {
        var cluster = try Cluster.withProviders(nodes: 2)
        try cluster.halfOpen()
        for expected in [2, 1] as [UInt64] {
            cluster.pass(milliseconds: 30_000)
            #expect(try cluster.fireTimers().events.isEmpty)
            #expect(try cluster.provider().probe?.node == NodeID(expected))
        }
        #expect(try cluster.provider().record.openings == 1)
    }

    @Test("a probe's node is gone: another one gets the lease in the same entry")
    func lostProbe() throws {
        var cluster = try Cluster.withProviders()
        try cluster.halfOpen()
        let left = try cluster.leave(1, cause: .silent)
        var probe = try #require(try cluster.provider().probe)
        #expect(probe.node == NodeID(2) && probe.epoch.rawValue == left.index.rawValue)
        #expect(left.changedProviders == ["groq"])
        try cluster.join(2, boot: 2, version: ClusterState.providersSince)
        probe = try #require(try cluster.provider().probe)
        #expect(probe.node == NodeID(3))
        try cluster.leave(3)
        #expect(try cluster.provider().probe?.boot == BootID(2))
        try cluster.leave(2, boot: 2)
        #expect(try cluster.provider().probe == nil, "nobody is left")
        try cluster.join(3, boot: 2, version: ClusterState.providersSince)
        cluster.pass(milliseconds: 30_000)
        try cluster.fireTimers()
        #expect(try cluster.provider().probe?.node == NodeID(3))
    }

    @Test("waits double up to the longest, and a provider that was well again begins anew")
    func waits() throws {
        var cluster = try Cluster.withProviders()
        try cluster.halfOpen()
        for seconds in [120, 240, 480, 600, 600] as [UInt64] {
            #expect(try cluster.endProbe(succeeded: false).eventNames == ["breaker_changed"])
            #expect(try cluster.provider().cause == .probeFailed)
            #expect(cluster.state.nextTimer?.microseconds == cluster.time + seconds * 1_000_000)
            cluster.pass(milliseconds: seconds * 1_000)
            try cluster.fireTimers()
        }
        for _ in 0..<2 { try cluster.endProbe(succeeded: true) }
        try cluster.open()
        #expect(cluster.state.nextTimer?.microseconds == cluster.time + 60_000_000)
    }

    @Test("an operator opens and closes a breaker; asking again changes nothing")
    func byHand() throws {
        var cluster = try Cluster.withProviders()
        #expect(try cluster.turn(.closeBreaker).outcome == .done(count: 0))
        let event = try #require(try cluster.open(by: "olga").events.first?.record.provider)
        #expect(event.causeCode == .operator && event.requestedBy == "olga")
        #expect(try cluster.open(observing: 0, by: "olga").outcome == .done(count: 0))
        #expect(try cluster.turn(.closeBreaker).events.first?.record.provider.message == "as agreed")
        #expect(try cluster.provider().breaker == .closed && cluster.provider().record.requestedBy == "olga")
    }

    @Test("a disabled provider's breaker lives on, but nobody probes it before it is enabled")
    func disabled() throws {
        var cluster = try Cluster.withProviders()
        #expect(try cluster.turn(.enable).outcome == .done(count: 0))
        #expect(try cluster.turn(.disable).events.first?.record.provider.isDisabled == true)
        #expect(try cluster.turn(.disable).outcome == .done(count: 0))
        try cluster.halfOpen()
        #expect(try cluster.provider().breaker == .halfOpen && cluster.provider().probe == nil)
        #expect(cluster.state.nextTimer == nil, "it costs the log nothing")
        try cluster.turn(.enable)
        #expect(try cluster.provider().probe?.node == NodeID(1) && !cluster.provider().isDisabled)
    }

    @Test("what cannot be is named")
    func invalid() throws {
        var cluster = try Cluster.withProviders()
        let changes: [(String, (inout BreakerOpened) -> Void)] = [
            ("provider_id", { $0.providerID = "Groq" }),
            ("provider_id", { $0.providerID = String(repeating: "a", count: 65) }),
            ("message", { $0.message = String(repeating: "a", count: 301) }),
            ("requested_by", { $0.requestedBy = "olga" }),
            ("cause_code", { $0.causeCode = .waited }),
            ("policy.first_wait_milliseconds", { $0.policy.firstWaitMilliseconds = 0 }),
            ("policy.longest_wait_milliseconds", { $0.policy.longestWaitMilliseconds = 59_999 }),
            ("policy.longest_wait_milliseconds", { $0.policy.longestWaitMilliseconds = 86_400_001 }),
            ("policy.successes_to_close", { $0.policy.successesToClose = 11 }),
            ("policy.probe_milliseconds", { $0.policy.probeMilliseconds = 600_001 }),
        ]
        for (field, change) in changes {
            var command = BreakerOpened()
            command.providerID = String(repeating: "a", count: 64)
            command.message = String(repeating: "a", count: 300)
            command.causeCode = .errorRate
            command.policy = .standard
            change(&command)
            #expect(try cluster.propose(.breakerOpened(command)).rejection == .invalid(field: field))
        }
        #expect(cluster.state.providers.isEmpty)
    }

    @Test("nothing of this exists below version 6")
    func tooEarly() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.providersSince - 1)
        let refusal = Rejection.invalid(field: "machine_version")
        #expect(try cluster.open().rejection == refusal)
        #expect(try cluster.endProbe("groq", epoch: 1, succeeded: true).rejection == refusal)
        #expect(try cluster.turn(.disable).rejection == refusal)
        #expect(try cluster.limit(1, milliseconds: 5_000).rejection == refusal)
        #expect(try cluster.disable(1).rejection == refusal)
        #expect(try cluster.spend(1).rejection == refusal)
        #expect(cluster.state.providers.isEmpty && cluster.state.spending(tenant: "default", principal: "alice") == nil)
    }

    @Test("256 providers are known; one that is well makes room for another, one that is not does not")
    func bounded() throws {
        var limits = Limits()
        #expect(limits.providers == 256)
        limits.providers = 2
        var cluster = try Cluster.withProviders(limits: limits)
        try cluster.open("a")
        try cluster.open("b")
        #expect(try cluster.open("c").rejection == .invalid(field: "provider_id"))
        try cluster.turn(.closeBreaker, "b")
        #expect(try cluster.open("c").changedProviders == ["b", "c"])
        #expect(cluster.state.providers.map(\.id) == ["a", "c"])
    }
}

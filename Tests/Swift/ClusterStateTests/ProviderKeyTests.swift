import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Keys of providers, and what they cost")
struct ProviderKeyTests {
    @Test("a limited key is left alone for as long as the provider wants, and told of once")
    func limited() throws {
        var cluster = try Cluster.withProviders()
        #expect(try cluster.limit(7, milliseconds: 999).outcome == .done(count: 0), "over before anybody heard")
        let applied = try cluster.limit(7, milliseconds: 20_000)
        #expect(applied.outcome == .done(count: 1) && applied.events.isEmpty)
        cluster.pass(milliseconds: 900)
        #expect(try cluster.limit(7, milliseconds: 20_000).outcome == .done(count: 0), "the same, said by another call")
        #expect(try cluster.limit(7, milliseconds: 1_000).outcome == .done(count: 0), "a limit does not become shorter")
        let provider = try cluster.provider()
        #expect(!provider.takes(key: 7, at: cluster.state.now) && provider.takes(key: 8, at: cluster.state.now))
        cluster.pass(milliseconds: 19_100)
        #expect(provider.takes(key: 7, at: ClusterTime(microseconds: cluster.time)))
        #expect(provider.breaker == .closed && provider.epoch == Epoch(0), "no failure of the provider")
        try cluster.limit(8, milliseconds: 5_000)
        #expect(try cluster.provider().record.keys.map(\.key) == [8], "what has passed is forgotten")
    }

    @Test("a key is limited for a day at most")
    func day() throws {
        var cluster = try Cluster.withProviders()
        try cluster.limit(0, milliseconds: .max)
        let until = try #require(try cluster.provider().record.keys.first?.limitedUntil)
        #expect(until.microseconds == cluster.time + 86_400_000_000)
    }

    @Test("a disabled key stays so until the provider is reset; another key of it works")
    func disabled() throws {
        var cluster = try Cluster.withProviders()
        let event = try #require(try cluster.disable(7, "groq", .exhausted).events.first?.record.provider)
        #expect(event.keyProblemCode == .exhausted && event.stateCode == .closed && event.message == "no such key")
        #expect(try cluster.disable(7, "groq", .exhausted).outcome == .done(count: 0))
        let later = ClusterTime(microseconds: .max)
        #expect(try !cluster.provider().takes(key: 7, at: later) && cluster.provider().takes(key: 8, at: later))
        #expect(try cluster.disable(7, "groq", .unspecified).rejection == .invalid(field: "problem_code"))
        #expect(try cluster.turn(.reset).eventNames == ["breaker_changed"])
        #expect(try cluster.provider().takes(key: 7, at: later))
        #expect(try cluster.turn(.reset).outcome == .done(count: 0))
    }

    @Test("a key that passed a probe is enabled again, and the other keys stay disabled")
    func recovered() throws {
        var cluster = try Cluster(nodes: 3, limits: .version1, version: ClusterState.keyRecoverySince)
        try cluster.disable(7)
        try cluster.disable(8)
        #expect(try cluster.disable(7, "groq", .unspecified).outcome == .done(count: 1))
        #expect(try cluster.disable(7, "groq", .unspecified).outcome == .done(count: 0))
        #expect(try cluster.provider().record.keys.map(\.key) == [8])
    }

    @Test("16 keys of a provider are known: limits go before keys that are disabled, the oldest first")
    func bounded() throws {
        var cluster = try Cluster.withProviders()
        for key in 1...15 as ClosedRange<UInt64> { try cluster.disable(key) }
        try cluster.limit(16, milliseconds: 60_000)
        #expect(try cluster.provider().record.keys.count == 16)
        try cluster.disable(17)
        #expect(try cluster.provider().record.keys.map(\.key) == Array(1...15) + [17])
        try cluster.limit(18, milliseconds: 60_000)
        #expect(try cluster.provider().record.keys.map(\.key) == Array(2...15) + [17, 18])
    }

    @Test("spending adds up for each principal; a new day begins at 0, and none comes back")
    func spending() throws {
        var cluster = try Cluster.withProviders()
        cluster.time = 20_000 * 86_400_000_000
        let day = WallDay(rawValue: 20_000)
        try cluster.spend(5)
        try cluster.spend(6)
        try cluster.spend(100, "bob")
        try cluster.spend(1_000, tenant: "other")
        var alice = try #require(cluster.state.spending(tenant: "default", principal: "alice"))
        #expect(alice.microUSD(on: day) == 11 && alice.inputTokens == 20 && alice.outputTokens == 6 && alice.calls == 2)
        #expect(cluster.state.spending(tenant: "default", on: day) == 111)
        cluster.pass(milliseconds: 86_400_000)
        try cluster.spend(1)
        cluster.time -= 86_400_000_000
        try cluster.spend(1)
        alice = try #require(cluster.state.spending(tenant: "default", principal: "alice"))
        #expect(alice.microUSD(on: day) == 0 && alice.microUSD(on: WallDay(rawValue: 20_001)) == 2)
        #expect(alice.totalMicroUsd == 13)
        #expect(cluster.state.spending(tenant: "default", on: day) == 100)
    }

    @Test("a report that is sent again, because nobody learned its outcome, counts once")
    func repeatedReport() throws {
        var cluster = try Cluster.withProviders()
        for (number, total) in [(1, 5), (1, 5), (2, 10), (2, 10), (0, 15)] as [(UInt64, UInt64)] {
            let report = SpendingReported.with {
                $0.number = number
                $0.spending = [
                    .with {
                        $0.principal = "alice"
                        $0.microUsd = 5
                    }
                ]
            }
            try cluster.request(.spendingReported(report))
            #expect(cluster.state.spending(tenant: "default", principal: "alice")?.totalMicroUsd == total)
        }
    }

    @Test("a report names 256 principals, and who has spent nothing for longest is forgotten for a new one")
    func spendingBounds() throws {
        var limits = Limits()
        #expect(limits.spendingRows == 100_000)
        limits.spendingRows = 2
        var cluster = try Cluster.withProviders(limits: limits)
        for count in [256, 257] {
            let report = SpendingReported.with { $0.spending = Array(repeating: Spending(), count: count) }
            let rejection = try cluster.request(.spendingReported(report)).rejection
            #expect(rejection == (count == 256 ? nil : .invalid(field: "spending")))
        }
        cluster.pass(milliseconds: 86_400_000)
        try cluster.spend(1, "alice")
        try cluster.spend(2, "bob")
        #expect(cluster.state.spending(tenant: "default", principal: "") == nil)
        #expect(cluster.state.spending(tenant: "default", principal: "alice")?.microUsd == 1)
        try cluster.spend(.max, "bob")
        #expect(cluster.state.spending(tenant: "default", principal: "bob")?.microUsd == .max)
    }
}

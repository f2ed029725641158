import ClusterState
import Logging
import RaftServer
import SwiftProtobuf
import Testing

@testable import Access

private let start = ContinuousClock.now

private func refusal(of actor: String, at address: String = "10.0.0.1", result: ActResultCode = .refused) -> Act {
    .with {
        $0.actor = actor
        $0.action = "task.list"
        $0.address = address
        $0.resultCode = result
    }
}

@Suite("Acts on their way to the audit chain")
struct GatheredActsTests {
    private func gathered(_ change: (inout AuditLimits) -> Void = { _ in }) -> GatheredActs {
        var limits = AuditLimits()
        change(&limits)
        return GatheredActs(limits: limits)
    }

    private func moment(_ milliseconds: Int) -> ContinuousClock.Instant { start + .milliseconds(milliseconds) }

    /// Everything that is due, batch by batch.
    private func drain(_ acts: inout GatheredActs, at now: ContinuousClock.Instant) -> [Act] {
        var all: [Act] = []
        while let batch = acts.next(at: now) {
            all += batch.acts
            acts.removeFirst(batch.acts.count)
        }
        return all
    }

    @Test("repeats within a second are one record with their count, and those of the next second another")
    func counted() {
        var acts = gathered()
        for number in 0..<50 { acts.add(refusal(of: "mallory"), tenant: "default", at: moment(number * 10)) }
        acts.add(refusal(of: "mallory", at: "10.0.0.2"), tenant: "default", at: moment(600))
        acts.add(refusal(of: "mallory", result: .failed), tenant: "default", at: moment(700))
        #expect(acts.next(at: moment(999)) == nil, "the second is not over")
        acts.add(refusal(of: "mallory"), tenant: "default", at: moment(1_000))
        let first = drain(&acts, at: moment(1_000))
        let second = drain(&acts, at: moment(2_000))
        #expect(first.map(\.count) == [50, 1, 1] && second.map(\.count) == [1])
        #expect(acts.count == 0)
    }

    @Test("beyond the different acts of a second only the number is kept, and none is left out of it")
    func flood() {
        var acts = gathered { $0.actsPerSecond = 10 }
        for number in 0..<1_000 { acts.add(refusal(of: "user\(number)"), tenant: "default", at: moment(0)) }
        let drained = drain(&acts, at: moment(1_000))
        #expect(drained.count == 11 && drained.reduce(0) { $0 + $1.count } == 1_000)
        #expect(drained.last?.action == "audit.overflow" && drained.last?.resultCode == .refused)
    }

    @Test("while the log takes nothing acts wait in bounded memory, and all are counted")
    func waiting() {
        var acts = gathered { ($0.actsPerSecond, $0.waitingActs) = (10, 25) }
        var noted: UInt32 = 0
        for second in 0..<100 {
            for number in 0..<12 {
                acts.add(refusal(of: "user\(number)"), tenant: "default", at: moment(second * 1_000))
                noted += 1
            }
            _ = acts.next(at: moment(second * 1_000 + 999))
            #expect(acts.count <= 25 + 10 + 1)
        }
        let drained = drain(&acts, at: moment(200_000))
        #expect(drained.reduce(0) { $0 + $1.count } == noted)
        #expect(drained.first?.details == "200 s before this record")
    }

    @Test("a command has acts of one tenant, and no more than apply takes")
    func batches() throws {
        var acts = gathered { $0.actsPerCommand = 4 }
        for (number, tenant) in ["a", "a", "a", "a", "a", "b", "a"].enumerated() {
            acts.add(refusal(of: "user\(number)"), tenant: tenant, at: moment(0))
        }
        var batches: [(String, Int)] = []
        while let batch = acts.next(at: moment(1_000)) {
            batches.append((batch.tenant, batch.acts.count))
            acts.removeFirst(batch.acts.count)
        }
        #expect(batches.map(\.0) == ["a", "a", "b", "a"] && batches.map(\.1) == [4, 1, 1, 1])
    }
}

/// A cluster whose nodes have not all been upgraded.
private struct OlderLog: AccessLog {
    let state = ClusterState()

    func propose(_ body: Command.OneOf_Body, tenant: String, act: Act?) async throws(RequestError) -> Outcome {
        Issue.record("an older node could not read this")
        return .done(count: 0)
    }
}

extension TestLog {
    /// The audit chain.
    var lines: [String] { state.auditRecords(from: 1, limit: .max).map(\.record.line) }
}

@Suite("The audit trail")
struct AuditTrailTests {
    private func trail(_ log: some AccessLog) -> AuditTrail {
        var limits = AuditLimits()
        limits.gatheringPause = .milliseconds(20)
        return AuditTrail(log: log, limits: limits, logger: Logger(label: "audit") { _ in SwiftLogNoOpLogHandler() })
    }

    private func eventually(_ condition: () -> Bool) async throws {
        let limit = ContinuousClock.now + .seconds(60)
        while !condition() {
            try #require(ContinuousClock.now < limit)
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    @Test("what was noted is in the chain after a moment, and at the latest when the trail has stopped")
    func noted() async throws {
        let log = try TestLog()
        let trail = trail(log)
        trail.start()
        trail.note(refusal(of: "mallory"), tenant: "default")
        try await eventually { log.lines.count == 1 }
        for number in 0..<300 { trail.note(refusal(of: "user\(number)"), tenant: "default") }
        await trail.stop()
        let counts = log.lines.compactMap { AuditLine.member("count", of: $0).flatMap { Int($0) } }
        #expect(counts.reduce(0, +) == 301)
    }

    @Test("a log that takes nothing for a while gets everything afterwards")
    func outage() async throws {
        let log = try TestLog()
        let trail = trail(log)
        trail.start()
        log.fail(.noQuorum)
        for number in 0..<20 {
            trail.note(refusal(of: "user\(number)"), tenant: "default")
            try await Task.sleep(for: .milliseconds(5))
        }
        #expect(log.lines.isEmpty)
        log.fail(nil)
        try await eventually { log.lines.count == 20 }
        #expect(log.lines.enumerated().allSatisfy { AuditLine.member("actor", of: $1) == "user\($0)" })
        await trail.stop()
    }

    @Test("nothing is proposed that an older node could not read")
    func older() async {
        let trail = trail(OlderLog())
        trail.start()
        trail.note(refusal(of: "mallory"), tenant: "default")
        await trail.stop()
    }

    @Test("names get in, because the chain says who did what; no other personal data and no credential does")
    func redacted() async throws {
        let log = try TestLog()
        let trail = trail(log)
        trail.start()
        var act = refusal(of: "ann@example.com")
        act.resource = "/api/v1/auth/api-keys/amas_" + String(repeating: "a1B2", count: 16)
        act.details = "card 4111111111111111 of john@example.com"
        trail.note(act, tenant: "default")
        await trail.stop()
        let line = try #require(log.lines.first)
        #expect(AuditLine.member("actor", of: line) == "ann@example.com")
        #expect(AuditLine.member("resource", of: line) == "/api/v1/auth/api-keys/<API_KEY>")
        #expect(AuditLine.member("details", of: line) == "card <CREDIT_CARD> of <EMAIL>")
    }

    @Test("whatever a stranger sends, the record of it is taken")
    func hostile() async throws {
        let log = try TestLog()
        let trail = trail(log)
        trail.start()
        let long = String(repeating: "x", count: 100_000)
        trail.note(
            .with {
                $0.actor = long
                $0.action = long
                $0.resource = long
                $0.address = long
                $0.details = long
            }, tenant: "default")
        trail.note(Act(), tenant: "default")
        await trail.stop()
        #expect(log.lines.count == 2)
    }
}

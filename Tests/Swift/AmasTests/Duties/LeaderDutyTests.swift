import ClusterState
import LoopbackServer
import Raft
import Storage
import Synchronization
import Testing

@testable import Orchestration

@Suite("leader duties")
struct LeaderDutyTests {
    private static let immediate = LeaderDuty.Timing(minimumInterval: .zero, retryInterval: .milliseconds(1))

    /// Gives a pass that must not run the time to show up.
    private func settle() async throws { try await Task.sleep(for: .milliseconds(150)) }

    @Test("a duty runs only while the node leads, and each term starts with new progress")
    func terms() async throws {
        let host = try MockDutyHost(leads: false)
        let journal = Journal<String>()
        var duty = LeaderDuty(name: "count", wakesOn: { $0.index }, timing: Self.immediate, progress: 0) {
            leadership, count in
            count += 1
            if count == 1 { journal.add("term \(leadership.term.rawValue)") }
            return .sleep(.seconds(3_600))
        }
        duty.onStepDown = { journal.add("step down") }
        try await host.running(duty) {
            try host.addUser("ann")
            try await settle()
            #expect(journal.events.isEmpty)
            for (number, leads) in [true, false, true].enumerated() {
                host.elect(thisNode: leads, term: UInt64(number + 2))
                #expect(await eventually { journal.events.count == number + 1 })
            }
        }
        #expect(journal.events == ["term 2", "step down", "term 4", "step down"])
    }

    @Test("an elected node starts its duties with the batch that completes its recovery")
    func recovery() async throws {
        let host = try MockDutyHost()
        host.conditions.withLock { $0.hasRecovered = false }
        let passes = Journal<Leadership>()
        let duty = LeaderDuty(name: "count", wakesOn: LeaderDuty.timeOnly) { leadership in
            passes.add(leadership)
            return .idle
        }
        try await host.running(duty) {
            try await settle()
            #expect(passes.events.isEmpty)
            host.conditions.withLock { $0.hasRecovered = true }
            try host.addUser("ann")
            #expect(await eventually { !passes.events.isEmpty })
        }
    }

    @Test("an idle duty wakes for its key and for a snapshot, and for no other entry")
    func changeKey() async throws {
        let host = try MockDutyHost()
        let passes = Journal<Bool>()
        let duty = LeaderDuty(name: "count", wakesOn: { $0.hasUsers }, timing: Self.immediate) { _ in
            passes.add(host.state.hasUsers)
            return .idle
        }
        try await host.running(duty) {
            #expect(await eventually { passes.events == [false] })
            try host.addUser("ann")
            #expect(await eventually { passes.events == [false, true] })
            try host.addUser("bob")
            try await settle()
            #expect(passes.events.count == 2)
            host.restoreSnapshot()
            #expect(await eventually { passes.events.count == 3 })
        }
    }

    @Test("changes during a pass cause one more pass, after the minimum interval", arguments: [false, true])
    func coalescing(sleeps: Bool) async throws {
        let host = try MockDutyHost()
        let passes = Journal<ContinuousClock.Instant>()
        let interval = Duration.milliseconds(100)
        let timing = LeaderDuty.Timing(minimumInterval: sleeps ? .zero : interval)
        let duty = LeaderDuty(name: "count", wakesOn: { $0.index }, timing: timing) { _ in
            defer { passes.add(.now) }
            guard passes.events.isEmpty else { return .idle }
            for number in 0..<20 { try host.addUser("user\(number)") }
            return sleeps ? .sleep(interval) : .after(.seconds(3_600))
        }
        try await host.running(duty) {
            #expect(await eventually { passes.events.count >= 2 })
            try await settle()
        }
        try #require(passes.events.count == 2)
        #expect(passes.events[1] - passes.events[0] >= interval)
    }

    @Test("no change is lost when it races with the end of a pass")
    func race() async throws {
        let host = try MockDutyHost()
        let (indices, seen) = AsyncStream<LogIndex>.makeStream()
        let duty = LeaderDuty(name: "count", wakesOn: { $0.index }, timing: Self.immediate) { _ in
            seen.yield(host.state.index)
            return .idle
        }
        let last = host.state.index.rawValue + 300
        let writer = Task(executorPreference: QueueExecutor()) {
            for await index in indices where index == host.state.index && index.rawValue < last {
                try host.addUser("user\(index.rawValue)")
            }
        }
        try await host.running(duty) { #expect(await eventually { host.state.index.rawValue == last }) }
        seen.finish()
        try await writer.value
    }

    @Test("a duty of every node runs on a follower, and again at its due time")
    func dueTime() async throws {
        let host = try MockDutyHost(leads: false)
        let passes = Journal<Bool>()
        let duty = LeaderDuty(onEveryNode: "count", wakesOn: LeaderDuty.timeOnly, progress: 0) { leadership, count in
            count += 1
            passes.add(leadership != nil)
            return count < 3 ? .after(.milliseconds(10)) : .idle
        }
        try await host.running(duty) { #expect(await eventually { passes.events == [false, false, false] }) }
    }

    @Test("a failed pass is retried, and only a new permanent failure is a warning")
    func failures() async throws {
        let host = try MockDutyHost()
        let errors: [StorageError] = [
            .unavailable(reason: "down"), .failed(reason: "a"), .failed(reason: "a"), .failed(reason: "b"),
        ]
        let duty = LeaderDuty(name: "copy", wakesOn: LeaderDuty.timeOnly, timing: Self.immediate, progress: errors[...])
        {
            _, errors in
            if let error = errors.popFirst() { throw error }
            return .idle
        }
        try await host.running(duty) { #expect(await eventually { host.log.lines.events.count == errors.count }) }
        #expect(host.log.lines.events == ["debug", "warning", "debug", "warning"].map { "\($0): cannot copy" })
    }

    @Test("a failure that lasts is a warning again after a minute")
    func lastingFailure() {
        let log = DutyLogRecorder()
        var failures = DutyFailureLog(duty: "copy", logger: log.logger)
        let start = ContinuousClock.now
        for second in [0, 59, 60] { failures.record(StorageError.failed(reason: "a"), at: start + .seconds(second)) }
        #expect(log.lines.events == ["warning", "debug", "warning"].map { "\($0): cannot copy" })
    }
}

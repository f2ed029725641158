import Raft
import Testing

@testable import RaftServer

@Suite("A state machine that does not keep up")
struct WatchdogTests {
    @Test("a state machine that hangs is named in the status until it goes on")
    func hangs() async throws {
        try await TestCluster.run(3, configure: { $0.limits.stallMilliseconds = 300 }) { cluster in
            let leader = try await cluster.leader()
            let (server, ledger) = (try cluster.server(leader), try cluster.ledger(leader))
            ledger.gate.shut()
            async let held = cluster.propose("held", at: leader)
            await condition { server.status?.stalledThread == .apply }
            ledger.gate.open()
            _ = try await held
            await condition { server.status?.stalledThread == nil }
        }
    }

    @Test("behind its backlog the server is congested from the limit on, and sends nothing again")
    func congestion() async throws {
        try await TestCluster.run(
            1,
            configure: {
                ($0.limits.applyBacklogEntries, $0.limits.congestedProposals) = (1, 2)
                ($0.limits.resubmitAfterMilliseconds, $0.limits.stallMilliseconds) = (50, 1000)
            }
        ) { cluster in
            let leader = try await cluster.leader()
            let (server, ledger) = (try cluster.server(leader), try cluster.ledger(leader))
            _ = try await cluster.propose("before", at: leader)
            ledger.gate.shut()
            async let first = cluster.propose("first", at: leader)
            await condition { server.outstandingProposals == 1 && server.status?.stalledThread == .apply }
            #expect(!server.isCongested)
            let last = server.status?.lastIndex
            async let second = cluster.propose("second", at: leader)
            await condition { server.isCongested && server.status?.lastIndex != last }
            try await Task.sleep(for: .milliseconds(300))
            #expect(server.status?.lastIndex == last?.next)
            ledger.gate.open()
            _ = try await (first, second)
            #expect(!server.isCongested)
        }
    }

    @Test("one that is idle or slow does not hang; one that leaves an entry waiting does, just beyond the limit")
    func limit() {
        let limits = ServerLimits()
        let turns = limits.stallMilliseconds / limits.housekeepingMilliseconds
        var watchdog = ApplyWatchdog(limits)
        for _ in 0...2 * turns { watchdog.turn(applied: .zero, applicable: .zero) }
        #expect(!watchdog.isStalled)
        for index in 1...3 as ClosedRange<UInt64> {
            for _ in 0...turns { watchdog.turn(applied: LogIndex(index), applicable: LogIndex(9)) }
            #expect(!watchdog.isStalled)
        }
        watchdog.turn(applied: LogIndex(3), applicable: LogIndex(9))
        #expect(watchdog.isStalled)
    }

    @Test("one that works through a long run does not hang, until an entry of the run takes too long")
    func longRun() {
        let limits = ServerLimits()
        let turns = limits.stallMilliseconds / limits.housekeepingMilliseconds
        var watchdog = ApplyWatchdog(limits)
        for entry in 1...20 as ClosedRange<UInt64> {
            for _ in 0...turns { watchdog.turn(applied: .zero, applicable: LogIndex(99), progress: entry) }
            #expect(!watchdog.isStalled)
        }
        watchdog.turn(applied: .zero, applicable: LogIndex(99), progress: 20)
        #expect(watchdog.isStalled)
    }

    @Test("a backlog is split into runs of bounded size, in order")
    func runs() {
        let data: [UInt8] = Array(repeating: 0, count: ApplyWatchdog.runBytes / 2)
        let entries: [Entry] = (1...5).map {
            Entry(index: LogIndex($0), term: Term(1), kind: .command, data: data[...])
        }
        let runs: [[UInt64]] = ApplyWatchdog.runs(of: entries).map { run in run.map(\.index.rawValue) }
        #expect(runs == [[1, 2], [3, 4], [5]])
    }
}

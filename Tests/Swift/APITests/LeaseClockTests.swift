import ClusterState
import Raft
import Testing

@testable import Workers

@Suite("When a lease expires")
struct LeaseClockTests {
    private let start = ContinuousClock.now
    private let lease = StateHash.zero

    /// The first of the checks, one every 200 ms unless it is skipped, that finds the lease of 3 s expired.
    private func expiry(heartbeats: Set<Int> = [], skipping skipped: Range<Int> = 0..<0, election: Int = .max) -> Int? {
        var clock = LeaseClock()
        return stride(from: 0, to: 20_000, by: 200).first { time in
            let now = start + .milliseconds(time)
            if heartbeats.contains(time) { clock.hear(lease, at: now) }
            guard !skipped.contains(time) else { return false }
            return clock.expired(among: [(lease, .seconds(3))], term: Term(time < election ? 1 : 2), at: now) == [lease]
        }
    }

    @Test("its timeout after the last heartbeat")
    func timeout() {
        #expect(expiry() == 3_000)
        #expect(expiry(heartbeats: [1_000, 3_800]) == 6_800)
    }

    @Test("a leader that was paused, or elected again, first waits a whole timeout")
    func grace() {
        #expect(expiry(skipping: 1_000..<8_000) == 11_000)
        #expect(expiry(election: 2_000) == 5_000)
    }

    @Test("a long lease also expires on a leader that misses its checks every ten seconds")
    func repeatedGaps() {
        var clock = LeaseClock()
        let checks = stride(from: 0, to: 600_000, by: 200).filter { $0 % 10_000 <= 8_000 }
        let expiry = checks.first { time in
            clock.expired(among: [(lease, .seconds(60))], term: Term(1), at: start + .milliseconds(time)) == [lease]
        }
        #expect(expiry == 74_000)
    }
}

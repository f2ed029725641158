import Raft
import Testing

@testable import Orchestration

@Suite("pace of hash reports")
struct HashReportPaceTests {
    @Test("reports slow down after a second of agreement, and resume with an entry or a member that lags")
    func pace() {
        let turns: [(milliseconds: Int, index: UInt64, isAgreed: Bool, isDue: Bool)] = [
            (0, 5, true, true), (950, 5, true, true), (1_000, 5, true, false), (1_950, 5, true, true),
            (2_000, 5, true, false), (2_050, 6, true, true), (3_000, 6, true, true), (3_050, 6, true, false),
            (3_100, 6, false, true), (9_000, 6, false, true), (9_050, 6, false, true), (9_100, 6, true, true),
        ]
        var pace = HashReportPace()
        let start = ContinuousClock.now
        for turn in turns {
            let now = start + .milliseconds(turn.milliseconds)
            let isDue = pace.isDue(at: LogIndex(turn.index), isAgreed: turn.isAgreed, now: now)
            #expect(isDue == turn.isDue, "at \(turn.milliseconds) ms")
        }
    }
}

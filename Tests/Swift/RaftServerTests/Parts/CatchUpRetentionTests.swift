import Raft
import Testing

@testable import RaftServer

@Suite("The log behind a snapshot that was sent")
struct CatchUpRetentionTests {
    private var retention = CatchUpRetention(snapshots: [NodeID(2): LogIndex(100)])

    private mutating func point(usual: UInt64, earliest: UInt64 = 0, match: UInt64?) -> UInt64 {
        var matches: [NodeID: LogIndex] = [:]
        if let match { matches[NodeID(2)] = LogIndex(match) }
        return retention.compactionPoint(usual: LogIndex(usual), earliest: LogIndex(earliest), matches: matches)
            .rawValue
    }

    @Test("it stays until the member has caught up")
    mutating func catchingUp() {
        let points = [
            point(usual: 90, match: 0), point(usual: 200, match: 0), point(usual: 300, match: 250),
            point(usual: 400, match: 410), point(usual: 500, match: 410),
        ]
        #expect(points == [90, 100, 250, 400, 500])
    }

    @Test("it goes if the member is unreachable or too far behind", arguments: [true, false])
    mutating func givenUp(isReachable: Bool) {
        let through = isReachable ? point(usual: 200, earliest: 101, match: 0) : point(usual: 200, match: nil)
        #expect(through == 200 && retention.snapshots.isEmpty)
    }
}

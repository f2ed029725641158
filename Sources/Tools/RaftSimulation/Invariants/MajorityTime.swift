import Clocks
import Raft

/// A leader stamps the true time whenever a majority of the voters has recently reported it.
struct MajorityTime {
    /// Above what drift and slow responses add up to, and below the smallest simulated jump.
    private static let tolerance: UInt64 = 15_000_000
    private static let recentTime: UInt64 = 5_000_000

    private struct Report {
        let requestedAt: UInt64
        let receivedAt: UInt64
        let isTrue: Bool
    }

    var membership = Membership.empty
    private var reports: [NodeID: Report] = [:]

    mutating func note(_ response: ClockProbe, from peer: NodeID, at now: LocalTime, in world: World) {
        guard response.requestedAt + ClockAgreement.longestRoundTrip >= now.monotonic,
            response.requestedAt >= reports[peer]?.requestedAt ?? 0
        else { return }
        reports[peer] = Report(
            requestedAt: response.requestedAt, receivedAt: world.now, isTrue: Self.isTrue(response.wall, in: world))
    }

    func violation(stamping wall: UInt64, by leader: Process) -> Violation? {
        let world = leader.world
        guard !Self.isTrue(wall, in: world), !membership.voters.isEmpty else { return nil }
        let knowsBetter = membership.isQuorum { voter in
            if voter == leader.id { return leader.node.wallClockError == 0 }
            return reports[voter].map { $0.isTrue && world.now <= $0.receivedAt + Self.recentTime } ?? false
        }
        guard knowsBetter else { return nil }
        return Violation("MajorityTime", "node \(leader.id) stamps \(wall), and the majority has \(world.wallTime)")
    }

    private static func isTrue(_ wall: UInt64, in world: World) -> Bool {
        max(wall, world.wallTime) - min(wall, world.wallTime) <= tolerance
    }
}

import Clocks
import Glibc
public import Raft
import Synchronization

/// The members' wall clocks as one node has measured them.
public struct ClockStatus: Sendable {
    /// How far each measured clock is ahead of the time that this node uses.
    public var skewMicroseconds: [NodeID: Int64] = [:]
    /// The members whose skew is beyond the tolerance.
    public var skewed: Set<NodeID> = []
    /// Whether the clocks of a majority of the voters agree.
    public var hasMajority = false
    /// Whether a majority has contradicted this node's clock for so long that it should not lead.
    public var shouldHandOver = false

    public init() {}
}

/// Runs `ClockAgreement` on the machine's clocks. The Raft loop feeds it, and any thread may read it.
public final class AgreedClock: Sendable {
    private let agreement: Mutex<ClockAgreement>
    private let published = Mutex(ClockStatus())

    init(node: NodeID, loggedWall: UInt64) {
        agreement = Mutex(ClockAgreement(node: node, loggedWall: loggedWall, at: .system))
    }

    /// Microseconds since 1970 by this node's clock, or by the other members' clocks if they contradict it.
    public var wallMicroseconds: UInt64 { now.wall }

    public var status: ClockStatus { published.withLock { $0 } }

    /// The monotonic time, and the agreed wall time.
    var now: LocalTime {
        agreement.withLock { agreement in
            let system = LocalTime.system
            return LocalTime(monotonic: system.monotonic, wall: agreement.read(at: system))
        }
    }

    func receive(_ probe: ClockProbe, from peer: NodeID) -> ClockProbe? {
        agreement.withLock { $0.receive(probe, from: peer, at: .system) }
    }

    /// Updates `status`, and returns a request for all peers if one is due.
    func tick(_ membership: Membership) -> ClockProbe? {
        let request = agreement.withLock { $0.tick(membership, at: .system) }
        let current = agreement.withLock { $0 }
        var status = ClockStatus()
        for member in membership.members {
            status.skewMicroseconds[member] = current.skew(of: member)
            if current.isSkewed(member) { status.skewed.insert(member) }
        }
        status.hasMajority = current.hasMajority
        status.shouldHandOver = current.shouldHandOver(at: .system)
        published.withLock { $0 = status }
        return request
    }
}

extension LocalTime {
    private static let longestReadingMicroseconds: UInt64 = 10_000

    /// Uses `CLOCK_BOOTTIME`, so that a suspend of the machine counts as elapsed time and not as a jump.
    static var system: LocalTime {
        while true {
            let before = microseconds(of: CLOCK_BOOTTIME)
            let wall = microseconds(of: CLOCK_REALTIME)
            let after = microseconds(of: CLOCK_BOOTTIME)
            // A pause between the readings would look like a jump.
            if after - before <= longestReadingMicroseconds { return LocalTime(monotonic: after, wall: wall) }
        }
    }

    private static func microseconds(of clock: clockid_t) -> UInt64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return UInt64(clamping: time.tv_sec) * 1_000_000 + UInt64(time.tv_nsec) / 1_000
    }
}

public import ClusterState
import RaftServer
public import Telemetry

extension Cluster {
    /// This node's clock, or the other members' time if they contradict it. Use it instead of the system clock.
    public var wallTime: WallTime { WallTime(microsecondsSince1970: Int64(clamping: server.clock.wallMicroseconds)) }

    /// The time from which a lifetime counts, so that a clock that is behind does not shorten it.
    public var lifetimeStart: WallTime {
        WallTime(microsecondsSince1970: Int64(clamping: state.clock(atWall: server.clock.wallMicroseconds).latest))
    }

    /// For everything that the leader deletes by age. On a follower, its cutoffs stay at the last entry.
    public var clockReading: ClockReading {
        let time = ClusterTime(microseconds: server.status?.clusterTimeMicroseconds ?? 0)
        return state.clock(atWall: server.clock.wallMicroseconds, clusterTime: time)
    }
}

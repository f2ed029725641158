import APICore
package import ClusterState
import Orchestration
import RaftServer
import Storage
package import Telemetry

extension WallTime {
    /// As the state keeps it; what lies beyond the clock is its end.
    package init(unsigned microseconds: UInt64) {
        self.init(microsecondsSince1970: Int64(clamping: microseconds))
    }

    package func daysBefore(_ days: Int64) -> WallTime {
        WallTime(microsecondsSince1970: microsecondsSince1970 - days * 86_400_000_000)
    }
}

/// Now, as the cluster's clock has it and as the machine's has it.
package struct ClusterMoment {
    package var cluster: ClusterTime
    package var wall: WallTime

    /// The cluster's clock says how long it is until then, the machine's from when.
    package func wall(at time: ClusterTime) -> WallTime {
        let left = Int64(clamping: time.microseconds) - Int64(clamping: cluster.microseconds)
        return WallTime(microsecondsSince1970: wall.microsecondsSince1970 + left)
    }
}

extension RequestHandler {
    package func moment(in state: ClusterState) -> ClusterMoment {
        let time = ClusterTime(microseconds: cluster.status?.server.clusterTimeMicroseconds ?? 0)
        return ClusterMoment(cluster: max(state.now, time), wall: clock())
    }
}

extension TaskListCursor {
    /// The opaque text that clients get: hexadecimal digits of the time, a dot, the id.
    package var text: String { "\(String(time.microsecondsSince1970, radix: 16)).\(taskID)" }

    package init?(text: String) {
        let parts = text.split(separator: ".", maxSplits: 1)
        guard parts.count == 2, let time = Int64(parts[0], radix: 16), time >= 0, !parts[1].isEmpty else { return nil }
        self.init(time: WallTime(microsecondsSince1970: time), taskID: String(parts[1]))
    }
}

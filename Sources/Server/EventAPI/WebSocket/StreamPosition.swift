import ClusterState
import Raft

/// Names the run of offsets that a client's offset belongs to: the cluster and its generation. Any node of the cluster
/// can resume a client of the same epoch.
enum StreamEpoch {
    static func name(of state: ClusterState) -> String { name(state, state.generation) }

    /// That in which the event happened: it may have been before a backup was restored.
    static func name(of event: Event, in state: ClusterState) -> String {
        name(state, Revision(rawValue: event.record.revision).generation)
    }

    private static func name(_ state: ClusterState, _ generation: UInt16) -> String {
        "\(state.clusterID ?? "").\(generation)"
    }
}

/// Where a client left off.
struct ResumePoint: Equatable, Sendable {
    var epoch: String
    var offset: EventOffset
}

extension EventOffset {
    /// The last place before this one.
    var previous: EventOffset {
        ordinal > 0
            ? EventOffset(index: index, ordinal: ordinal - 1) : .end(of: LogIndex(max(index.rawValue, 1) - 1))
    }
}

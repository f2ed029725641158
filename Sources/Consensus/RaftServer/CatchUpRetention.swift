import Raft

/// Keeps the entries that follow a snapshot until the member that was sent it has caught up. Otherwise a busy leader
/// would compact them during every transfer of a large state, and the member would need one snapshot after another.
struct CatchUpRetention {
    /// The last entry of the snapshot that each member was sent.
    var snapshots: [NodeID: LogIndex] = [:]

    /// The entry through which the log may be compacted.
    /// - Parameters:
    ///   - usual: the result if no member catches up.
    ///   - earliest: a member that needs this entry is given up.
    ///   - matches: the last entry of each reachable member.
    mutating func compactionPoint(usual: LogIndex, earliest: LogIndex, matches: [NodeID: LogIndex]) -> LogIndex {
        var point = usual
        for (member, snapshot) in snapshots {
            guard let match = matches[member], match < max(usual, snapshot), max(match, snapshot) >= earliest else {
                snapshots[member] = nil
                continue
            }
            point = min(point, max(match, snapshot))
        }
        return point
    }
}

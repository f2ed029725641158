public import ClusterState

/// Why an object cannot have the team that a request names.
public struct TeamRefusal: Error {
    public let reason: String
}

extension Principal {
    /// The team of an object that the caller saves; empty for none.
    /// - Parameters:
    ///   - requested: nil if the request names none, and empty if it wants none.
    ///   - current: nil for a new object.
    public func team(requested: String?, current: String? = nil, in state: ClusterState) throws(TeamRefusal) -> String {
        guard let requested, requested != current else { return current ?? (state.supportsTeams ? defaultTeam : "") }
        guard (current ?? "").isEmpty else { throw TeamRefusal(reason: "cannot be changed once it is set") }
        if requested.isEmpty { return requested }
        guard TeamName.isValid(requested) else { throw TeamRefusal(reason: "must be \(TeamName.expectation)") }
        guard state.supportsTeams else {
            throw TeamRefusal(
                reason:
                    "needs state machine version \(ClusterState.teamsSince), which starts once all nodes have been upgraded"
            )
        }
        guard teams.contains(requested) || roles.contains(.admin) else {
            throw TeamRefusal(reason: "\(name) is not a member of the team \(requested)")
        }
        return requested
    }
}

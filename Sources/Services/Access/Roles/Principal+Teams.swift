public import ClusterState

/// Why an object cannot have the team that a request names.
public struct TeamRefusal: Error {
    public let reason: String
    /// False if the request is invalid, and true if only its credential may not make it.
    public var isForbidden = false
}

extension Principal {
    /// Refuses any team but that of a bound key, and that one once the user has left it.
    public func checkBinding(to team: String?) throws(TeamRefusal) {
        guard let boundTeam else { return }
        let binding = "the API key is bound to the team \(boundTeam)"
        guard team == nil || team == boundTeam else { throw TeamRefusal(reason: binding, isForbidden: true) }
        guard teams.contains(boundTeam) else {
            throw TeamRefusal(reason: "\(binding), which \(name) has left", isForbidden: true)
        }
    }

    /// The team of an object that the caller saves; empty for none.
    /// - Parameters:
    ///   - requested: nil if the request names none, and empty if it wants none.
    ///   - current: nil for a new object.
    public func team(requested: String?, current: String? = nil, in state: ClusterState) throws(TeamRefusal) -> String {
        try checkBinding(to: requested ?? current)
        guard let requested = requested ?? boundTeam, requested != current else {
            return current ?? (state.supportsTeams ? defaultTeam : "")
        }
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

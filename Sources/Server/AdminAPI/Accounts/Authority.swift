import APICore
import Access
import ClusterState

// Nobody gives more than they have, nor has a hand in what somebody mightier can do.
extension Principal {
    func holds(_ roles: some Sequence<Role>) -> Bool {
        let granted = Principal(name: name, credential: credential, roles: Array(roles))
        return granted.permissions.isSubset(of: permissions) && (reachesAllTasks || !granted.reachesAllTasks)
    }
}

extension AccountRoutes {
    /// Whoever sets somebody's password can be that user a moment later: so it takes all that the user may do.
    func requireAuthority(over user: UserView, _ caller: Principal) throws(Problem) {
        guard caller.holds(user.record.spec.roles.compactMap { Role(rawValue: $0) }) else {
            throw Problem(.forbidden, "user \(user.name) has permissions that you lack")
        }
    }

    /// A key is for programs. One that was stolen must not bring forth others, nor lock its owner out.
    func requireLogin(_ caller: Principal) throws(Problem) {
        guard case .login = caller.credential else {
            throw Problem(.forbidden, "this operation requires a user login, not an API key")
        }
    }
}

import ClusterState

extension AccessControl {
    /// For what would outlast a stolen token: its thief can refresh a login, and cannot begin one. Whoever an identity
    /// provider vouches for logs in with it anew.
    ///
    /// The age is that of the login by the cluster's time, whichever node is asked. Keys and the provider's own tokens
    /// have none: what they may do is for the caller to decide.
    ///
    /// - Throws: `loginTooOld`; `refused(invalid)` for a login that has ended.
    public func requireFreshLogin(of principal: Principal) async throws(AccessFailure) {
        guard case .login(let id) = principal.credential else { return }
        // Time stands still in a log in which nothing happens.
        try await catchUp()
        let state = log.state
        guard let login = state.credential(tenant: tenant, id: id) else { throw .refused(.invalid) }
        let tooOld = configuration.freshLoginSeconds * 1_000_000 + 1
        guard state.wallTimeMicroseconds.isWithin(tooOld, of: login.record.createdWall) else {
            throw .loginTooOld(limitSeconds: configuration.freshLoginSeconds)
        }
    }
}

import ClusterState

/// Wrong passwords lock an address out of an account, and nobody else as long as they are not very many.
///
/// Each node counts for itself, names that nobody has like all others: what the nodes told each other about the one
/// kind alone would tell which names there are.
extension AccessControl {
    /// - Throws: `tooMany` while the address, or the account for this address, is locked.
    func checkLocks(of name: String, from origin: Origin) throws(AccessFailure) {
        let (now, source, account) = (clock(), origin.network, account(name))
        var waits = [
            addressFailures.secondsToWait(source, at: now),
            pairFailures.secondsToWait("\(source) \(account)", at: now),
        ]
        if let seconds = accountFailures.secondsToWait(account, at: now), !isLoggedIn(name, from: source) {
            waits.append(seconds)
        }
        if let seconds = waits.compactMap({ $0 }).max() { throw .refused(.tooMany(retryAfterSeconds: seconds)) }
    }

    func countFailure(of name: String, from origin: Origin) {
        let (now, source, account) = (clock(), origin.network, account(name))
        addressFailures.note(source, at: now)
        pairFailures.note("\(source) \(account)", at: now)
        accountFailures.note(account, at: now)
    }

    /// After the right password.
    func forgetFailures(of name: String, from origin: Origin) {
        pairFailures.forget("\(origin.network) \(account(name))")
    }

    /// Under which failures are counted: with a new password, on whichever node it was set, they begin anew.
    private func account(_ name: String) -> String {
        "\(log.state.user(tenant: tenant, name: name)?.record.spec.passwordHash ?? "") \(name)"
    }

    /// So nobody can lock users out of where they work.
    private func isLoggedIn(_ name: String, from source: String) -> Bool {
        log.state.credentials(tenant: tenant, owner: name).contains { credential in
            guard case .login(let login)? = credential.record.spec.kind else { return false }
            return Origin(address: login.address).network == source
        }
    }
}

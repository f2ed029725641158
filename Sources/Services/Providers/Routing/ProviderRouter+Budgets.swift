import Synchronization

extension ProviderRouter {
    /// Sets aside what the request may cost, so that many at once spend no more than one after the other. To be given back when what it
    /// did cost is booked.
    func reserve(_ cost: MicroUSD, for account: SpendingAccount) throws(RoutingError) -> MicroUSD {
        let settings = state.withLock(\.settings)
        let keyLimit = account.keyID.flatMap { settings.dailyLimitsByKey[$0] ?? settings.dailyLimitPerKey }
        guard settings.dailyLimit != nil || settings.dailyLimitPerPrincipal != nil || keyLimit != nil else {
            return .zero
        }
        let (pending, pendingOfAll) = state.withLock { state in
            defer { state.ledger.reserve(cost, for: account) }
            return (account.entries.map(state.ledger.pending), state.ledger.pending(ofTenant: account.tenant))
        }
        let spent = hooks.spentToday(account)
        var refusal: String?
        if let limit = settings.dailyLimit, spent.tenant + pendingOfAll >= limit {
            refusal = "the cluster's daily spending limit is \(limit.decimal) USD"
        }
        if let limit = settings.dailyLimitPerPrincipal, spent.account + pending[0] >= limit {
            refusal = "the daily spending limit of \(account.principal) is \(limit.decimal) USD"
        }
        if let keyLimit, let key = account.ofKey, hooks.spentToday(key).account + pending[1] >= keyLimit {
            refusal = "the daily spending limit of this API key is \(keyLimit.decimal) USD"
        }
        if let refusal {
            release(cost, of: account)
            throw .spendingLimit(refusal)
        }
        return cost
    }

    func release(_ reserved: MicroUSD, of account: SpendingAccount) {
        if reserved != .zero { state.withLock { $0.ledger.reserve(.zero - reserved, for: account) } }
    }
}

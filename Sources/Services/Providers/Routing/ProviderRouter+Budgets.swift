import Synchronization

/// Enforces the configured spending limits and the quotas of keys and teams.
extension ProviderRouter {
    /// Sets aside what the request may use, so that concurrent requests spend no more than sequential ones. The caller
    /// releases it once the real usage is booked.
    /// - Returns: nil if no limit applies.
    func reserve(_ cost: MicroUSD, inputTokens: Int, for account: SpendingAccount) throws(RoutingError) -> Spending? {
        let payer = Payer(account)
        let reservation = Spending(TokenUsage(input: inputTokens, output: 0), cost: cost)
        // This node's part is read before the log's, so a report that is committed in between is not missed.
        let before = state.withLock { state -> (ledger: SpendingLedger, settings: RouterSettings)? in
            guard !account.quotas.isEmpty || state.settings.hasLimit(for: payer) else { return nil }
            let ledger = state.ledger
            state.ledger.reserve(reservation, for: payer)
            return (ledger, state.settings)
        }
        guard let before else { return nil }
        do throws(RoutingError) {
            try enforce(before.settings, on: payer, before.ledger)
            for quota in account.quotas { try enforce(quota, tenant: account.tenant, before.ledger) }
        } catch {
            release(reservation, of: account)
            throw error
        }
        return reservation
    }

    func release(_ reservation: Spending?, of account: SpendingAccount) {
        if let reservation { state.withLock { $0.ledger.release(reservation, of: Payer(account)) } }
    }

    private func enforce(_ settings: RouterSettings, on payer: Payer, _ ledger: SpendingLedger) throws(RoutingError) {
        func local(_ counter: SpendingCounter) -> MicroUSD {
            let sums = ledger.sums(of: counter, tenant: payer.tenant)
            return sums.booked.cost + sums.reserved.cost
        }
        if let limit = settings.keyLimit(for: payer), let key = payer.directKeyID {
            let counter = SpendingCounter.directCalls(keyID: key)
            let spent = hooks.spentToday(SpendingAccount(tenant: payer.tenant + counter.tenantSuffix, principal: key))
            if spent.account + local(counter) >= limit {
                throw .spendingLimit("the daily spending limit of this API key is \(limit.decimal) USD")
            }
        }
        guard settings.dailyLimit != nil || settings.dailyLimitPerPrincipal != nil else { return }
        let spent = hooks.spentToday(SpendingAccount(tenant: payer.tenant, principal: payer.user))
        if let limit = settings.dailyLimitPerPrincipal, spent.account + local(.user(payer.user)) >= limit {
            throw .spendingLimit("the daily spending limit of \(payer.user) is \(limit.decimal) USD")
        }
        if let limit = settings.dailyLimit, spent.tenant + local(.allUsers) >= limit {
            throw .spendingLimit("the cluster's daily spending limit is \(limit.decimal) USD")
        }
    }

    private func enforce(_ quota: Quota, tenant: String, _ ledger: SpendingLedger) throws(RoutingError) {
        let holders = quota.counted
        var local = (booked: Spending(), reserved: Spending())
        for holder in holders {
            let sums = ledger.sums(of: .quota(holder), tenant: tenant)
            local.booked.add(sums.booked)
            local.reserved.add(sums.reserved)
        }
        let used = holders.map { hooks.used(tenant, $0) }
        let budgets = [
            ("monthly", quota.limits.monthly, used.reduce(local.booked.cost) { $0 + $1.thisMonth }),
            ("daily", quota.limits.daily, used.reduce(local.booked.cost) { $0 + $1.today }),
        ]
        for case (let period, let limit?, let spent) in budgets where spent + local.reserved.cost >= limit {
            let budget = "the \(period) budget of \(quota.holder) (\(limit.decimal) USD)"
            if spent >= limit { throw .quota(.budget("\(budget) is spent")) }
            throw .quota(.throttled("running calls have reserved the rest of \(budget)", retryAfter: .seconds(1)))
        }
        guard let rate = quota.limits.tokensPerMinute else { return }
        let counted = zip(holders, used).reduce(0.0) { $0 + tokenLevel(of: $1.0, $1.1, rate: rate) }
        let excess = counted + Double(local.booked.tokens + local.reserved.tokens - rate)
        guard excess >= 0 else { return }
        let wait = Duration.seconds(min(excess / Double(rate) * 60 + 1, Self.longestThrottleSeconds))
        throw .quota(.throttled("\(quota.holder) is limited to \(rate) tokens per minute", retryAfter: wait))
    }

    private static let longestThrottleSeconds = 86_400.0

    private func tokenLevel(of holder: Quota.Holder, _ used: Quota.Used, rate: Int) -> Double {
        state.withLock { state in
            let now = ContinuousClock.now
            var bucket = state.tokenBuckets[holder] ?? TokenBucket(used, at: now)
            bucket.observe(used, drainingPerMinute: rate, at: now)
            state.tokenBuckets[holder] = bucket
            return bucket.level
        }
    }

    /// Call this about once a second with all quotas, so that tokens used on other nodes count from when they were used.
    public func sampleTokens(of quotas: [Quota], tenant: String) {
        var limited: Set<Quota.Holder> = []
        for quota in quotas {
            guard let rate = quota.limits.tokensPerMinute else { continue }
            for holder in quota.counted {
                _ = tokenLevel(of: holder, hooks.used(tenant, holder), rate: rate)
                limited.insert(holder)
            }
        }
        state.withLock { $0.tokenBuckets = $0.tokenBuckets.filter { limited.contains($0.key) } }
    }
}

extension RouterSettings {
    fileprivate func keyLimit(for payer: Payer) -> MicroUSD? {
        payer.directKeyID.flatMap { dailyLimitsByKey[$0] ?? dailyLimitPerKey }
    }

    fileprivate func hasLimit(for payer: Payer) -> Bool {
        dailyLimit != nil || dailyLimitPerPrincipal != nil || keyLimit(for: payer) != nil
    }
}

extension RoutedCall {
    /// Whether the caller's quotas allow the model with which this provider would serve the call.
    func isAllowed(at provider: ProviderConfiguration) -> Bool {
        kind == .embeddings
            ? options.account.allows(model: provider.model(of: kind)) : options.account.allows(chatModelOf: provider)
    }

    /// The error if that is true for no candidate.
    var modelRefusal: RoutingError {
        let rules = options.account.quotas.compactMap { quota in
            quota.limits.models.map { models in
                "\(quota.holder) may use \(models.isEmpty ? "no model" : "only " + models.joined(separator: ", "))"
            }
        }
        return .quota(.model("the model is not allowed: \(rules.joined(separator: "; "))"))
    }
}

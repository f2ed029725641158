/// One limit of one payer, in micro-dollars or in tokens. Configured limits and quotas are enforced in this form.
struct Budget: Sendable {
    enum Kind: String, Sendable {
        case daily
        case monthly
        case tokenRate = "tokens"
    }

    private static let longestThrottleSeconds = 86_400.0

    /// The same on every node.
    let id: String
    let kind: Kind
    let tenant: String
    let limit: Int64
    /// Whose spending counts: the owner, then the keys that it has replaced.
    let counters: [SpendingCounter]

    private init(_ kind: Kind, limit: Int64, tenant: String, counters: [SpendingCounter]) {
        id = "\(kind.rawValue)/\(tenant)\(counters[0].tenantSuffix)/\(counters[0].name ?? "")"
        self.kind = kind
        self.tenant = tenant
        self.limit = limit
        self.counters = counters
    }

    /// Nil unless the configuration limits the counter.
    init?(configuredFor counter: SpendingCounter, tenant: String, _ settings: RouterSettings) {
        let limit: MicroUSD? =
            switch counter {
            case .allUsers: settings.dailyLimit
            case .user: settings.dailyLimitPerPrincipal
            case .directCalls(let id): settings.dailyLimitsByKey[id] ?? settings.dailyLimitPerKey
            case .quota: nil
            }
        guard let limit else { return nil }
        self.init(.daily, limit: limit.amount, tenant: tenant, counters: [counter])
    }

    static func all(of quota: Quota, tenant: String) -> [Budget] {
        let counters = quota.counted.map(SpendingCounter.quota)
        let limits: [(Kind, Int64?)] = [
            (.monthly, quota.limits.monthly?.amount), (.daily, quota.limits.daily?.amount),
            (.tokenRate, quota.limits.tokensPerMinute.map { Int64($0) }),
        ]
        return limits.compactMap { kind, limit in
            limit.map { Budget(kind, limit: $0, tenant: tenant, counters: counters) }
        }
    }

    /// All nodes acquire shares in this order, so that no two wait for each other.
    static func all(of payer: Payer, quotas: [Quota], _ settings: RouterSettings) -> [Budget] {
        var counters: [SpendingCounter] = [.user(payer.user), .allUsers]
        if let id = payer.directKeyID { counters.insert(.directCalls(keyID: id), at: 0) }
        let ofQuotas = quotas.sorted { $0.holder.id < $1.holder.id }.flatMap { all(of: $0, tenant: payer.tenant) }
        return ofQuotas + counters.compactMap { Budget(configuredFor: $0, tenant: payer.tenant, settings) }
    }

    /// In this budget's unit. A fraction of a micro-dollar is not free.
    func amount(of spending: Spending) -> Int64 {
        if kind == .tokenRate { return Int64(spending.tokens) }
        return spending.cost > .zero ? Self.bounded(max(1, spending.cost.amount)) : 0
    }

    /// Amounts come from providers' reports. This bound is above every limit, and lets no sum overflow.
    static func bounded(_ amount: Int64) -> Int64 { min(amount, 1 << 52) }

    /// The micro-dollars that the log has counted in the current period.
    func loggedCost(in log: any SpendingLog) -> Int64 {
        var sum = MicroUSD.zero
        for counter in counters {
            if case .quota(let holder) = counter {
                let used = log.used(by: holder, tenant: tenant)
                sum += kind == .monthly ? used.thisMonth : used.today
            } else {
                sum += log.spentToday(tenant: tenant + counter.tenantSuffix, principal: counter.name)
            }
        }
        return Self.bounded(sum.amount)
    }

    // MARK: Refusals

    private var name: String {
        switch counters[0] {
        case .allUsers: "the cluster's daily spending limit"
        case .user(let user): "the daily spending limit of \(user)"
        case .directCalls: "the daily spending limit of this API key"
        case .quota(let holder):
            kind == .tokenRate ? "the token rate of \(holder)" : "the \(kind.rawValue) budget of \(holder)"
        }
    }

    func refusal(exceededBy excess: Int64) -> RoutingError {
        guard case .quota(let holder) = counters[0] else {
            return .spendingLimit("\(name) is \(MicroUSD(limit).decimal) USD")
        }
        guard kind == .tokenRate else { return .quota(.budget("\(name) (\(MicroUSD(limit).decimal) USD) is spent")) }
        let seconds = min(Double(excess) / Double(limit) * 60 + 1, Self.longestThrottleSeconds)
        return .quota(.throttled("\(holder) is limited to \(limit) tokens per minute", retryAfter: .seconds(seconds)))
    }

    /// For a call that cannot wait any longer.
    var refusalWhileReserved: RoutingError {
        let text = "running calls or unreachable nodes have reserved the rest of \(name); retry, or lower max_tokens"
        return .quota(.throttled(text, retryAfter: .seconds(1)))
    }
}

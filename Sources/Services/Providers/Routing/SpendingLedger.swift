/// Who pays: the unit of spending limits.
public struct SpendingAccount: Sendable, Hashable {
    public var tenant: String
    public var principal: String
    /// The ID of the API key that made the call, if one did.
    public var keyID: String?

    /// A key's spending is booked a second time, under a tenant of its own so that the cluster's total counts it once.
    var ofKey: SpendingAccount? { keyID.map { SpendingAccount(tenant: "\(tenant).keys", principal: $0) } }
    /// The accounts that a call is booked to.
    var entries: [SpendingAccount] {
        [SpendingAccount(tenant: tenant, principal: principal)] + (ofKey.map { [$0] } ?? [])
    }

    public init(tenant: String = "default", principal: String) {
        self.tenant = tenant
        self.principal = principal
    }
}

/// What one account has used of providers.
public struct Spending: Sendable, Hashable {
    public var calls = 0
    public var inputTokens = 0
    public var outputTokens = 0
    public var cost = MicroUSD.zero

    public init() {}

    mutating func add(_ other: Spending) {
        calls += other.calls
        inputTokens += other.inputTokens
        outputTokens += other.outputTokens
        cost = cost + other.cost
    }
}

/// What accounts of one tenant have used, on its way into the log.
public struct SpendingReport: Sendable, Hashable {
    /// Ascends from 1 with every report of a run. Who sends one again sends the same, so that it counts once.
    public var number: UInt64
    public var tenant: String
    /// By the principal.
    public var spending: [String: Spending]
}

/// What has been spent through this node and is not in the log yet, and what requests under way will have spent.
struct SpendingLedger: Sendable {
    /// By estimate. Those who have none are left out.
    private var reserved: [SpendingAccount: MicroUSD] = [:]
    private var pending: [SpendingAccount: Spending] = [:]
    /// The oldest first.
    private var reports: [SpendingReport] = []
    private var reportCount: UInt64 = 0

    mutating func book(_ account: SpendingAccount, _ usage: TokenUsage?, _ cost: MicroUSD) {
        var spending = Spending()
        spending.calls = 1
        spending.inputTokens = usage?.input ?? 0
        spending.outputTokens = usage?.output ?? 0
        spending.cost = cost
        for entry in account.entries { pending[entry, default: Spending()].add(spending) }
    }

    mutating func reserve(_ cost: MicroUSD, for account: SpendingAccount) {
        guard cost != .zero else { return }
        for entry in account.entries {
            let sum = reserved[entry, default: .zero] + cost
            reserved[entry] = sum == .zero ? nil : sum
        }
    }

    func pending(of account: SpendingAccount) -> MicroUSD {
        reports.reduce((pending[account]?.cost ?? .zero) + (reserved[account] ?? .zero)) { sum, report in
            report.tenant == account.tenant ? sum + (report.spending[account.principal]?.cost ?? .zero) : sum
        }
    }

    func pending(ofTenant tenant: String) -> MicroUSD {
        let new = pending.reduce(MicroUSD.zero) { $1.key.tenant == tenant ? $0 + $1.value.cost : $0 }
        let all = reserved.reduce(new) { $1.key.tenant == tenant ? $0 + $1.value : $0 }
        return reports.reduce(all) { sum, report in
            report.tenant == tenant ? report.spending.values.reduce(sum) { $0 + $1.cost } : sum
        }
    }

    /// What is to be written to the log, in this order. It counts as pending until `settle`, and comes again until then.
    mutating func report(accountsPerReport: Int) -> [SpendingReport] {
        guard reports.isEmpty else { return reports }
        for (tenant, accounts) in Dictionary(grouping: pending, by: \.key.tenant) {
            for start in stride(from: 0, to: accounts.count, by: accountsPerReport) {
                let some = accounts[start..<min(start + accountsPerReport, accounts.count)]
                reportCount += 1
                reports.append(
                    SpendingReport(
                        number: reportCount, tenant: tenant,
                        spending: Dictionary(uniqueKeysWithValues: some.map { ($0.key.principal, $0.value) })))
            }
        }
        pending = [:]
        return reports
    }

    /// The log has this report.
    mutating func settle(_ number: UInt64) { reports.removeAll { $0.number == number } }
}

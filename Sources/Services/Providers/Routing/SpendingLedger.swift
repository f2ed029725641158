/// What one account has used of providers.
public struct Spending: Sendable, Hashable {
    public var calls = 0
    public var inputTokens = 0
    public var outputTokens = 0
    public var cost = MicroUSD.zero

    public init() {}

    init(_ usage: TokenUsage, cost: MicroUSD) {
        calls = 1
        inputTokens = usage.input
        outputTokens = usage.output
        self.cost = cost
    }

    var tokens: Int { inputTokens + outputTokens }

    mutating func subtract(_ other: Spending) {
        calls -= other.calls
        inputTokens -= other.inputTokens
        outputTokens -= other.outputTokens
        cost = cost - other.cost
    }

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

/// By tenant and principal, as the log counts it.
public typealias SpendingByTenant = [String: [String: Spending]]

/// What has been spent through this node and is not in the log yet, and what requests under way will have spent.
struct SpendingLedger: Sendable {
    /// By estimate. Those who have none are left out.
    private var reserved: [Payer: Spending] = [:]
    private var expected: [Payer: Spending] = [:]
    private var pending: [Payer: Spending] = [:]
    /// The oldest first.
    private var reports: [SpendingReport] = []
    private var reportCount: UInt64 = 0
    private var lastRecoveredReport: UInt64 = 0

    mutating func book(_ spending: Spending, to payer: Payer) { pending[payer, default: Spending()].add(spending) }

    mutating func reserve(_ call: CallReservation) {
        reserved[call.payer, default: Spending()].add(call.worstCase)
        expected[call.payer, default: Spending()].add(call.expected)
    }

    mutating func release(_ call: CallReservation) {
        reserved[call.payer]?.subtract(call.worstCase)
        expected[call.payer]?.subtract(call.expected)
        guard reserved[call.payer]?.calls == 0 else { return }
        reserved[call.payer] = nil
        expected[call.payer] = nil
    }

    /// What a counter of the log lacks so far.
    /// - Parameter last: the number of the last report that the log has.
    func sums(
        of counter: SpendingCounter, tenant: String, afterReport last: UInt64
    ) -> (booked: Spending, reserved: Spending) {
        func sum(_ amounts: [Payer: Spending]) -> Spending {
            var sum = Spending()
            for (payer, amount) in amounts where payer.tenant == tenant && payer.adds(to: counter) { sum.add(amount) }
            return sum
        }
        var booked = sum(pending)
        for report in reports where report.number > last && report.tenant == tenant + counter.tenantSuffix {
            if let name = counter.name {
                booked.add(report.spending[name] ?? Spending())
            } else {
                for amount in report.spending.values { booked.add(amount) }
            }
        }
        return (booked, sum(reserved))
    }

    /// What is to be written to the log, in this order. It counts as pending until `settle`, and comes again until then.
    mutating func report(accountsPerReport: Int) -> [SpendingReport] {
        guard reports.isEmpty else { return reports }
        appendReports(of: Self.byCounter(pending), accountsPerReport: accountsPerReport)
        pending = [:]
        return reports
    }

    /// The unreported spending, and the expected cost of the running calls.
    var atRisk: SpendingByTenant {
        var payers = pending
        for (payer, amount) in expected { payers[payer, default: Spending()].add(amount) }
        var tenants = Self.byCounter(payers)
        for report in reports {
            for (name, amount) in report.spending {
                tenants[report.tenant, default: [:]][name, default: Spending()].add(amount)
            }
        }
        return tenants
    }

    mutating func recover(_ spending: SpendingByTenant, accountsPerReport: Int) {
        appendReports(of: spending, accountsPerReport: accountsPerReport)
        lastRecoveredReport = reportCount
    }

    /// Whether the log has everything that was booked.
    var isSettled: Bool { pending.isEmpty && reports.isEmpty }

    var hasRecoveredReports: Bool { reports.contains { $0.number <= lastRecoveredReport } }

    private static func byCounter(_ payers: [Payer: Spending]) -> SpendingByTenant {
        var tenants: SpendingByTenant = [:]
        for (payer, amount) in payers {
            for counter in payer.counters {
                guard let name = counter.name else { continue }
                tenants[payer.tenant + counter.tenantSuffix, default: [:]][name, default: Spending()].add(amount)
            }
        }
        return tenants
    }

    private mutating func appendReports(of tenants: SpendingByTenant, accountsPerReport: Int) {
        for (tenant, amounts) in tenants {
            let accounts = amounts.map { ($0.key, $0.value) }
            for start in stride(from: 0, to: accounts.count, by: accountsPerReport) {
                let spending = Dictionary(uniqueKeysWithValues: accounts[start...].prefix(accountsPerReport))
                reportCount += 1
                reports.append(SpendingReport(number: reportCount, tenant: tenant, spending: spending))
            }
        }
    }

    /// The log has this report.
    mutating func settle(_ number: UInt64) { reports.removeAll { $0.number == number } }
}

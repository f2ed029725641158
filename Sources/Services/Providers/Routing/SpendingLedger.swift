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

    public mutating func add(_ other: Spending) {
        calls += other.calls
        inputTokens += other.inputTokens
        outputTokens += other.outputTokens
        cost = cost + other.cost
    }
}

/// What has been spent through this node and is not in the log yet, and what requests under way will have spent.
struct SpendingLedger: Sendable {
    private struct Account: Hashable {
        let tenant: String
        let name: String
    }

    private struct Calls: Equatable {
        var cost = MicroUSD.zero
        var end: ContinuousClock.Instant
    }

    private let boot: UInt64
    /// By estimate. Those who have none are left out.
    private var reserved: [Payer: Spending] = [:]
    private var expected: [Payer: Spending] = [:]
    /// When the last request of each payer's running calls times out.
    private var ends: [Payer: ContinuousClock.Instant] = [:]
    /// The running calls as the reports so far have them.
    private var reportedCalls: [Account: Calls] = [:]
    private var pending: [Payer: Spending] = [:]
    /// The oldest first.
    private var reports: [SpendingReport] = []
    private var reportCount: UInt64 = 0
    private var lastRecoveredReport: UInt64 = 0

    init(boot: UInt64) { self.boot = boot }

    mutating func book(_ spending: Spending, to payer: Payer) { pending[payer, default: Spending()].add(spending) }

    mutating func reserve(_ call: CallReservation) {
        reserved[call.payer, default: Spending()].add(call.worstCase)
        expected[call.payer, default: Spending()].add(call.expected)
        if let end = call.end { ends[call.payer] = max(end, ends[call.payer] ?? end) }
    }

    mutating func release(_ call: CallReservation) {
        reserved[call.payer]?.subtract(call.worstCase)
        expected[call.payer]?.subtract(call.expected)
        guard reserved[call.payer]?.calls == 0 else { return }
        reserved[call.payer] = nil
        expected[call.payer] = nil
        ends[call.payer] = nil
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
    mutating func report(accountsPerReport: Int, at now: ContinuousClock.Instant = .now) -> [SpendingReport] {
        guard reports.isEmpty else { return reports }
        let calls = runningCalls
        var running: [Account: SpendingReport.Running] = [:]
        for account in Set(calls.keys).union(reportedCalls.keys) where calls[account] != reportedCalls[account] {
            let current = calls[account] ?? Calls(end: now)
            running[account] = SpendingReport.Running(
                boot: boot, cost: current.cost, timeout: max(.zero, current.end - now))
        }
        appendReports(of: Self.byCounter(pending), running: running, accountsPerReport: accountsPerReport)
        pending = [:]
        reportedCalls = calls
        return reports
    }

    private var runningCalls: [Account: Calls] {
        var accounts: [Account: Calls] = [:]
        for (payer, end) in ends {
            for (tenant, amounts) in Self.byCounter([payer: expected[payer] ?? Spending()]) {
                for (name, amount) in amounts where amount.cost > .zero {
                    var calls = accounts[Account(tenant: tenant, name: name)] ?? Calls(end: end)
                    calls.cost = calls.cost + amount.cost
                    calls.end = max(calls.end, end)
                    accounts[Account(tenant: tenant, name: name)] = calls
                }
            }
        }
        return accounts
    }

    var atRisk: SpendingAtRisk {
        var payers = pending
        for (payer, amount) in expected { payers[payer, default: Spending()].add(amount) }
        var atRisk = SpendingAtRisk()
        atRisk.reports = reports
        atRisk.unreported = Self.byCounter(payers)
        // The next boot must also withdraw the calls that have ended without a cost.
        for account in reportedCalls.keys {
            atRisk.unreported[account.tenant, default: [:]][account.name, default: Spending()].add(Spending())
        }
        if !atRisk.unreported.isEmpty { atRisk.boot = boot }
        return atRisk
    }

    /// Repeats the reports of an earlier boot under their IDs, and replaces its running calls by their expected cost.
    mutating func recover(_ earlier: SpendingAtRisk, accountsPerReport: Int) {
        for var report in earlier.reports {
            reportCount += 1
            report.number = reportCount
            reports.append(report)
        }
        var running: [Account: SpendingReport.Running] = [:]
        for (tenant, amounts) in earlier.unreported {
            for name in amounts.keys {
                running[Account(tenant: tenant, name: name)] = SpendingReport.Running(
                    boot: earlier.boot, cost: .zero, timeout: .zero)
            }
        }
        appendReports(of: earlier.unreported, running: running, accountsPerReport: accountsPerReport)
        lastRecoveredReport = reportCount
    }

    /// Whether the log has everything that was booked.
    var isSettled: Bool { pending.isEmpty && reports.isEmpty && reportedCalls.isEmpty }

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

    /// An account's spending and its running calls are in one report, so that a call is never in the log as both.
    private mutating func appendReports(
        of spending: SpendingByTenant, running: [Account: SpendingReport.Running], accountsPerReport: Int
    ) {
        var names = spending.mapValues { Set($0.keys) }
        for account in running.keys { names[account.tenant, default: []].insert(account.name) }
        for (tenant, accounts) in names.mapValues(Array.init) {
            for start in stride(from: 0, to: accounts.count, by: accountsPerReport) {
                reportCount += 1
                let id = SpendingReport.ID(boot: boot, number: reportCount)
                var report = SpendingReport(id: id, number: reportCount, tenant: tenant, spending: [:])
                for name in accounts[start...].prefix(accountsPerReport) {
                    report.spending[name] = spending[tenant]?[name]
                    report.running[name] = running[Account(tenant: tenant, name: name)]
                }
                reports.append(report)
            }
        }
    }

    /// The log has this report.
    mutating func settle(_ number: UInt64) { reports.removeAll { $0.number == number } }
}

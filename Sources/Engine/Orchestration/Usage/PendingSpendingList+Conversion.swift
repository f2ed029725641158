import ClusterState
import Providers
import SwiftProtobuf

extension PendingSpendingList {
    /// - Parameter identifiesReports: false while the log cannot recognise a report of an earlier boot. An older
    ///   release can read that form.
    init(_ atRisk: SpendingAtRisk, identifiesReports: Bool) {
        self.init()
        var tenants = atRisk.unreported.map { ($0.key, $0.value) }
        if identifiesReports {
            bootID = atRisk.boot
            reports = atRisk.reports.map { report in
                var saved = Report()
                saved.tenant = report.tenant
                saved.command = SpendingReported(report, month: nil, isIdentified: true)
                return saved
            }
        } else {
            tenants += atRisk.reports.map { ($0.tenant, $0.spending) }
        }
        self.tenants = tenants.map { name, amounts in
            var tenant = Tenant()
            tenant.name = name
            tenant.spending = SpendingReported(amounts).spending
            return tenant
        }
    }

    var atRisk: SpendingAtRisk {
        var atRisk = SpendingAtRisk()
        atRisk.boot = bootID
        atRisk.reports = reports.map { SpendingReport($0.command, tenant: $0.tenant) }
        for tenant in tenants {
            for row in tenant.spending {
                atRisk.unreported[tenant.name, default: [:]][row.principal, default: Providers.Spending()]
                    .add(Providers.Spending(row))
            }
        }
        return atRisk
    }
}

extension SpendingReport {
    fileprivate init(_ command: SpendingReported, tenant: String) {
        let id = ID(boot: command.id.bootID, number: command.id.number)
        self.init(id: id, number: command.number, tenant: tenant, spending: [:])
        for row in command.spending { spending[row.principal] = Providers.Spending(row) }
        for row in command.running {
            running[row.account] = Running(
                boot: row.bootID, cost: MicroUSD(Int64(clamping: row.microUsd)),
                timeout: .milliseconds(row.timeoutMilliseconds))
        }
    }
}

extension Providers.Spending {
    fileprivate init(_ row: SpendingReported.Row) {
        self.init()
        calls = Int(clamping: row.calls)
        inputTokens = Int(clamping: row.inputTokens)
        outputTokens = Int(clamping: row.outputTokens)
        cost = MicroUSD(Int64(clamping: row.microUsd))
    }
}

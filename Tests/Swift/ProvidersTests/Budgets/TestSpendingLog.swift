@testable import Providers

/// A log that counts only the spending of users.
struct TestSpendingLog: SpendingLog {
    var spent: [String: MicroUSD] = [:]
    var documents: [String: BudgetShares] = [:]
    var reports: [UInt64: UInt64] = [:]
    var reader: UInt64 = 0
    var peers: [BudgetPeer] = []

    var lastReport: UInt64? { reports[reader] ?? 0 }
    var budgetsWithShares: [String] { Array(documents.keys) }

    func shares(ofBudget id: String) -> BudgetShares { documents[id] ?? BudgetShares(budgetID: id) }
    func spenders(tenant: String) -> [String] { Array(spent.keys) }
    func used(by holder: Quota.Holder, tenant: String) -> Quota.Used { Quota.Used() }
    func refreshed(_ quota: Quota, tenant: String) -> Quota { quota }

    func spentToday(tenant: String, principal: String?) -> MicroUSD {
        principal.map { spent[$0] ?? .zero } ?? spent.values.reduce(.zero, +)
    }
}

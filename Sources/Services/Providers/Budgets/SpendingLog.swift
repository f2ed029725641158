/// What one snapshot of the replicated state contains about budgets.
public protocol SpendingLog: Sendable {
    /// The number of this node's last spending report in the snapshot; nil while the node is still replaying the log.
    var lastReport: UInt64? { get }
    /// The other nodes that share the budgets.
    var peers: [BudgetPeer] { get }
    /// The IDs of the budgets of which a node has another share than the default.
    var budgetsWithShares: [String] { get }

    func shares(ofBudget id: String) -> BudgetShares
    /// - Parameter principal: nil for the sum over the tenant.
    func spentToday(tenant: String, principal: String?) -> MicroUSD
    /// The principals who have spent anything today.
    func spenders(tenant: String) -> [String]
    func used(by holder: Quota.Holder, tenant: String) -> Quota.Used
    /// The quota with its current limits.
    func refreshed(_ quota: Quota, tenant: String) -> Quota
}

/// Another node of the cluster.
public struct BudgetPeer: Sendable {
    let id: UInt64
    let isUp: Bool
    /// False if it may run a release that knows no shares.
    let isUpgraded: Bool

    public init(id: UInt64, isUp: Bool, isUpgraded: Bool) {
        self.id = id
        self.isUp = isUp
        self.isUpgraded = isUpgraded
    }
}

/// How much of a budget a node may have reserved, or spent without the log knowing.
public struct BudgetShare: Sendable, Equatable {
    public let amount: Int64
    /// Asks the other nodes to return what they do not use.
    public let needsMore: Bool

    public init(amount: Int64, needsMore: Bool) {
        self.amount = amount
        self.needsMore = needsMore
    }
}

/// The shares of one budget. A node without an entry has the default share.
public struct BudgetShares: Sendable {
    public let budgetID: String
    public var byNode: [UInt64: BudgetShare] = [:]
    /// A change applies only to the revision from which it was derived.
    public var revision: UInt64 = 0

    public init(budgetID: String) { self.budgetID = budgetID }
}

/// The log of a router without a cluster.
public struct EmptySpendingLog: SpendingLog {
    public init() {}

    public var lastReport: UInt64? { 0 }
    public var peers: [BudgetPeer] { [] }
    public var budgetsWithShares: [String] { [] }

    public func shares(ofBudget id: String) -> BudgetShares { BudgetShares(budgetID: id) }
    public func spentToday(tenant: String, principal: String?) -> MicroUSD { .zero }
    public func spenders(tenant: String) -> [String] { [] }
    public func used(by holder: Quota.Holder, tenant: String) -> Quota.Used { Quota.Used() }
    public func refreshed(_ quota: Quota, tenant: String) -> Quota { quota }
}

import APICore
import APISupport
import ClusterState

extension BodyFields {
    /// The field `budget_usd` of a resume or an approval, in micro-dollars; 0 without it.
    mutating func newBudget(_ limits: APILimits, in state: ClusterState) throws(Problem) -> UInt64 {
        guard let dollars = number("budget_usd", 0...Int(limits.budgetUSD)) else { return 0 }
        if dollars == 0 { refuse("budget_usd", "must be above 0") }
        try state.require(version: ClusterState.budgetChangesSince, for: "a new budget_usd")
        return max(1, UInt64((dollars * 1_000_000).rounded()))
    }
}

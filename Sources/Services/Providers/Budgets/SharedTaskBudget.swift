/// A request's reservation in a task's budget that calls on other nodes spend too.
public protocol SharedTaskBudget: Sendable {
    /// Covers the next attempt while no other runs, and may wait for that.
    /// - Parameter failedCost: what attempts have cost since the last call of this method.
    /// - Returns: the most that the attempt may cost; nil if the budget covers no further attempt.
    func coverAttempt(after failedCost: MicroUSD, within timeout: Duration) async -> MicroUSD?

    /// Reserves this amount in addition, if it is free now, until all attempts of the request have ended.
    func coverHedge(_ worstCase: MicroUSD, for timeout: Duration) async -> Bool

    /// Keeps the current attempt covered after the end of its request, until the call has ended.
    func coverAbandonedCall()
}

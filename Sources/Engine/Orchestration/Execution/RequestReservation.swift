package import ClusterState
package import Providers
import SwiftProtobuf
import Synchronization

/// What one model request holds of its task's budget, through its retries and hedges.
///
/// The request's attempts keep this object alive. It frees the hedges' reservations when the last one has ended.
package final class RequestReservation: SharedTaskBudget {
    private struct State {
        /// Nil between two reservations, and after a failure to renew.
        var current: (id: UInt64, limit: UInt64)?
        var keeper: Task<Void, Never>?
        var costs: [CostEstimate] = []
        var failure: BudgetReserver.Failure?
        /// In micro-dollars: the cost of failed attempts that the task has already.
        var booked: UInt64 = 0
        /// The reservations of calls that may outlast the request.
        var hedges: [UInt64] = []
        var hedgeKeepers: [Task<Void, Never>] = []
        /// The reservation of the call that continues after its request.
        var abandoned: UInt64 = 0
        var lateCost = MicroUSD.zero
    }

    private let reserver: BudgetReserver
    private let state = Mutex(State())

    package init(_ reserver: BudgetReserver) { self.reserver = reserver }

    deinit {
        state.withLock { $0.keeper }?.cancel()
        for keeper in state.withLock({ $0.hedgeKeepers }) { keeper.cancel() }
        let (hedges, lateCost) = state.withLock { ($0.hedges, UInt64(clamping: $0.lateCost.amount)) }
        guard !hedges.isEmpty || lateCost > 0 else { return }
        let reserver = reserver
        Task {
            await reserver.book(lateCost, freeing: hedges.first ?? 0)
            for id in hedges.dropFirst() { await reserver.book(0, freeing: id) }
        }
    }

    /// Why a retry was not covered.
    package var failure: BudgetReserver.Failure? { state.withLock { $0.failure } }

    /// Covers one attempt, and returns the most that it may cost.
    package func reserve(oneOf costs: [CostEstimate], for timeout: Duration) async throws(BudgetReserver.Failure)
        -> UInt64
    {
        let reserved = try await reserver.reserve(oneOf: costs, for: timeout)
        let keeper = Task { [reserver] in await reserver.keep(reserved.id, for: timeout) }
        state.withLock { state in
            state.current = reserved
            state.keeper = keeper
            state.costs = costs
        }
        return reserved.limit
    }

    /// A request gives up its reservation before it waits for the next, so that no two wait for each other.
    package func coverAttempt(after failedCost: MicroUSD, within timeout: Duration) async -> MicroUSD? {
        let before = state.withLock { $0 }
        guard let current = before.current else { return nil }
        let cost = UInt64(clamping: failedCost.amount)
        guard cost > 0 else { return MicroUSD(Int64(clamping: current.limit)) }
        state.withLock { state in
            state.current = nil
            state.hedges = []
            state.hedgeKeepers = []
            state.booked += cost
        }
        before.keeper?.cancel()
        for keeper in before.hedgeKeepers { keeper.cancel() }
        await reserver.book(cost, freeing: current.id)
        for id in before.hedges { await reserver.book(0, freeing: id) }
        do throws(BudgetReserver.Failure) {
            return MicroUSD(Int64(clamping: try await reserve(oneOf: before.costs, for: timeout)))
        } catch {
            state.withLock { $0.failure = error }
            return nil
        }
    }

    package func coverHedge(_ worstCase: MicroUSD, for timeout: Duration) async -> Bool {
        guard let id = await reserver.reserveIfFree(UInt64(clamping: worstCase.amount), for: timeout) else {
            return false
        }
        let keeper = Task { [reserver] in await reserver.keep(id, for: timeout) }
        state.withLock { state in
            state.hedges.append(id)
            state.hedgeKeepers.append(keeper)
        }
        return true
    }

    package func coverAbandonedCall() {
        state.withLock { state in
            guard let current = state.current.take() else { return }
            state.hedges.append(current.id)
            state.abandoned = current.id
        }
    }

    /// Lets the router use the reservation, if there is one, and report what overtaken calls have cost.
    package func attach(to options: inout RoutingOptions) {
        guard reserver.isSupported else { return }
        if state.withLock({ $0.current != nil }) { options.taskBudget = self }
        options.onLateCost = { cost in self.state.withLock { $0.lateCost += cost } }
    }

    /// Makes the report of the request's whole cost free the reservation, and removes what is booked already.
    package func complete(_ report: inout UsageReported) {
        let last = state.withLock { $0 }
        if last.current != nil { last.keeper?.cancel() }
        report.reservation = last.current?.id ?? 0
        if reserver.outlastsLease { report.continuingReservation = last.abandoned }
        report.usage.costMicroUsd -= min(last.booked, report.usage.costMicroUsd)
    }
}

package import ClusterState
package import Providers
package import RaftServer
import SwiftProtobuf

/// Reserves the cost of a model call in the log, for a budget that calls on other nodes share (`design/state.md` 34).
package struct BudgetReserver: Sendable {
    package enum Failure: Error {
        /// The rest of the budget covers no provider's estimate.
        case exhausted
        /// Other calls have kept the rest reserved until the timeout.
        case busy
        /// The lease or the assignment has ended.
        case ended
        case rejected(Rejection)
        case unavailable(RequestError)
    }

    /// A reservation outlasts its call by this, so that it still counts until the cost is booked.
    private static let bookingTime = Duration.seconds(10)
    /// How often a waiting call asks the log, which alone notices that a reservation has expired.
    private static let pollInterval = Duration.seconds(1)
    private static let backtestPollInterval = Duration.milliseconds(25)

    private let cluster: any ClusterService
    private let key: TaskKey
    private let holder: StepHolder
    /// The run whose backtest pays instead of the task.
    private let backtest: BacktestPlace?

    package init(cluster: any ClusterService, key: TaskKey, holder: StepHolder, backtest: BacktestPlace? = nil) {
        self.cluster = cluster
        self.key = key
        self.holder = holder
        self.backtest = backtest
    }

    var isSupported: Bool { cluster.state.supportsReservations }
    var outlastsLease: Bool { cluster.state.keepsReservations }

    /// Reserves the worst case of the providers whose estimate the budget covers, and waits while other calls have
    /// reserved too much. A `UsageReported` with the ID frees it.
    /// - Returns: the reservation's ID, and the most that the call may cost.
    package func reserve(oneOf costs: [CostEstimate], for timeout: Duration) async throws(Failure) -> (
        id: UInt64, limit: UInt64
    ) {
        let estimates = costs.map { max(1, UInt64(clamping: $0.expected.amount)) }
        var command = newReservation(for: timeout)
        let deadline = ContinuousClock.now + timeout
        var nextPoll = ContinuousClock.now
        while ContinuousClock.now < deadline, !Task.isCancelled {
            guard let (budget, revision) = remaining() else { throw .ended }
            // A backtest's budget must not steer a call to a cheaper model than production would use.
            command.microUsd = estimates.filter { $0 <= budget.left || backtest != nil }.max() ?? estimates.min() ?? 1
            let covered = costs.filter { $0.expected.amount <= command.microUsd }
            command.worstCaseMicroUsd = UInt64(clamping: covered.map(\.worstCase.amount).max() ?? 0)
            if command.amount(within: budget) <= budget.unreserved || ContinuousClock.now >= nextPoll {
                if try await propose(command) {
                    let after = remaining()?.budget ?? budget
                    return (command.id, max(command.microUsd, command.amount(within: after)) + after.unreserved)
                }
                nextPoll = .now + Self.pollInterval
            }
            guard backtest == nil else {
                try? await Task.sleep(for: Self.backtestPollInterval)
                continue
            }
            let milliseconds = UInt64(Self.pollInterval / .milliseconds(1))
            _ = await cluster.waitForTask(budget.owner, milliseconds: milliseconds) { $0?.revision != revision }
        }
        throw .busy
    }

    /// Reserves the whole amount without waiting. Returns the reservation's ID, or nil.
    func reserveIfFree(_ amount: UInt64, for timeout: Duration) async -> UInt64? {
        guard let budget = remaining()?.budget, amount < budget.unreserved else { return nil }
        // Without an estimate, the command cannot mark the step as over its budget.
        var command = newReservation(for: timeout)
        command.worstCaseMicroUsd = amount
        return (try? await propose(command)) == true ? command.id : nil
    }

    /// Marks the lease as over its budget if less than this cost is left, because the budget has then cut the response.
    package func failIfSpent(by cost: UInt64) async {
        guard let left = remaining()?.budget.left, left < cost else { return }
        var command = newReservation(for: .zero)
        command.microUsd = .max
        _ = try? await propose(command)
    }

    /// Extends a reservation until the calling task is cancelled, because a stream can outlast its request's timeout.
    func keep(_ id: UInt64, for timeout: Duration) async {
        // The command has no amount, so it reserves nothing if it arrives after the booking.
        var command = newReservation(for: timeout)
        command.id = id
        while (try? await Task.sleep(for: max(timeout / 2, Self.bookingTime / 2))) != nil {
            _ = try? await propose(command)
        }
    }

    /// Adds a cost in micro-dollars to the step.
    func book(_ cost: UInt64, freeing reservation: UInt64) async {
        var command = UsageReported()
        command.taskID = key.id
        command.step = holder.step
        command.isCurrent = true
        command.reservation = reservation
        command.usage.costMicroUsd = cost
        if let backtest { command.backtest = backtest }
        await cluster.bookCost(command, tenant: key.tenant)
    }

    private func newReservation(for timeout: Duration) -> BudgetReserved {
        var command = BudgetReserved()
        command.holder = holder
        command.id = .random(in: 1 ... .max)
        command.timeoutMilliseconds = UInt32(clamping: Int((timeout + Self.bookingTime) / .milliseconds(1)))
        return command
    }

    package func remaining() -> (budget: RemainingBudget, revision: Revision?)? {
        let state = cluster.state
        if let backtest { return state.remainingBudget(ofBacktest: backtest.backtest).map { ($0, nil) } }
        return state.remainingBudget(of: key).map { ($0, state.task($0.owner)?.revision) }
    }

    /// False while other calls have reserved too much.
    private func propose(_ command: BudgetReserved) async throws(Failure) -> Bool {
        // In a task of its own, so that a reservation is not made without the caller knowing.
        let proposal = Task { () -> Result<Outcome, RequestError> in
            do throws(RequestError) {
                return .success(try await cluster.propose(.budgetReserved(command), tenant: key.tenant, act: nil))
            } catch {
                return .failure(error)
            }
        }
        switch await proposal.value {
        case .success(.done(count: 0)): throw .exhausted
        case .success(.done), .success(.task), .success(.replayed), .success(.batch): return true
        case .success(.rejected(.stale)): return false
        case .success(.rejected(.fenced)): throw .ended
        case .success(.rejected(let rejection)): throw .rejected(rejection)
        case .failure(let error):
            // The log may have the reservation, and would charge its estimate for a call that was never made.
            if command.worstCaseMicroUsd > 0 { Task { await book(0, freeing: command.id) } }
            throw .unavailable(error)
        }
    }
}

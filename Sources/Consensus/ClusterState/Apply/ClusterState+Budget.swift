import Raft
import SwiftProtobuf

/// What a task may still spend, in micro-dollars, under its own budget and those of its ancestors.
public struct RemainingBudget: Sendable {
    public var left = UInt64.max
    /// The part that no running model call has reserved.
    public var unreserved = UInt64.max
    /// The most distant of these tasks. Every cost that is booked against the budget changes it.
    public var owner: TaskKey
}

/// Model calls that a task and its descendants make in parallel, through any nodes, share one budget (`design/state.md` 34).
extension ClusterState {
    mutating func apply(_ command: BudgetReserved) -> Outcome {
        guard case .valid(let key, var record, _) = claim(command.holder) else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        guard command.id != 0, let session = entry.session else { return .rejected(.invalid(field: "id")) }
        let job = record.jobs.firstIndex { $0.step == command.holder.step }
        var reservations = job.map { record.jobs[$0].lease.reservations } ?? record.reservations
        if reservations.contains(where: { $0.id == command.id }) { return .done(count: 1) }
        guard let budget = remainingBudget(of: key), command.microUsd <= budget.left else {
            if let job { record.jobs[job].lease.isOverBudget = true }
            putTask(record, at: key)
            return .done(count: 0)
        }
        reservations.removeAll { !isCurrent($0) }
        var reservation = BudgetReservation()
        reservation.id = command.id
        reservation.microUsd = command.amount(within: budget)
        reservation.expiresAt = position.now.adding(milliseconds: UInt64(command.timeoutMilliseconds)).microseconds
        reservation.nodeID = session.node.rawValue
        reservation.bootID = session.boot.rawValue
        guard reservation.microUsd <= budget.unreserved, reservations.count < limits.reservationsPerLease else {
            return .rejected(.stale)
        }
        reservations.append(reservation)
        if let job { record.jobs[job].lease.reservations = reservations } else { record.reservations = reservations }
        putTask(record, at: key)
        return .done(count: 1)
    }

    /// Nil without a budget. A child has one whenever its parent does.
    public func remainingBudget(of key: TaskKey) -> RemainingBudget? {
        guard let record = tables.tasks[key], spec(of: key).budgetMicroUsd > 0 else { return nil }
        var remaining = RemainingBudget(owner: key)
        for task in ([key] + record.ancestors(of: key)).compactMap({ task($0) }) {
            let budget = task.spec.budgetMicroUsd
            guard budget > 0 else { break }
            let left =
                budget - min(budget, task.record.costMicroUsd.addingSaturated(task.record.descendantCostMicroUsd))
            let callers = [task.record] + indexes.waits.reserving.tasks(under: task.key).compactMap { tables.tasks[$0] }
            let reserved = callers.reduce(UInt64(0)) { $0.addingSaturated(reservedBudget(of: $1)) }
            remaining.left = min(remaining.left, left)
            remaining.unreserved = min(remaining.unreserved, left - min(left, reserved))
            remaining.owner = task.key
        }
        return remaining
    }

    /// What the running model calls of a task have reserved, in micro-dollars.
    public func reservedBudget(of record: TaskRecord) -> UInt64 {
        record.allReservations.filter(isCurrent).reduce(0) { $0.addingSaturated($1.microUsd) }
    }

    private func isCurrent(_ reservation: BudgetReservation) -> Bool {
        let session = SessionKey(node: NodeID(reservation.nodeID), boot: BootID(reservation.bootID))
        return reservation.expiresAt > position.now.microseconds && tables.sessions[session] != nil
    }
}

extension BudgetReserved {
    /// What the command reserves.
    public func amount(within budget: RemainingBudget) -> UInt64 { min(budget.left, max(microUsd, worstCaseMicroUsd)) }
}

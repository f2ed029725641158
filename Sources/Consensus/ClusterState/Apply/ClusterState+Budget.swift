import Raft
import SwiftProtobuf

/// What a task may still spend, in micro-dollars, under its own budget and those of its ancestors.
public struct RemainingBudget: Sendable {
    public var left = UInt64.max
    /// The part that no running model call has reserved.
    public var unreserved = UInt64.max
    /// The most distant of these tasks in the state. Every cost that is booked against its budget changes it.
    public var owner: TaskKey
}

/// Model calls that a task and its descendants make in parallel, through any nodes, share one budget (`design/state.md` 34).
extension ClusterState {
    mutating func apply(_ command: BudgetReserved) -> Outcome {
        if extendReservation(command) { return .done(count: 1) }
        if let replay = leasedReplay(of: command.holder), replay.job.hasBacktest {
            return reserve(command, forRun: replay)
        }
        guard case .valid(let key, var record, let spec) = claim(command.holder) else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        let job = record.jobs.firstIndex { $0.step == command.holder.step }
        var reservations = job.map { record.jobs[$0].lease.reservations } ?? record.reservations
        let isKnown = reservations.contains { $0.id == command.id }
        var payer = ReservationRecord()
        payer.tenant = key.tenant
        payer.taskIds = ([key] + record.ancestors(of: key)).map(\.id)
        payer.token = record.conversationToken
        let outcome = reserve(command, among: &reservations, within: remainingBudget(of: key), for: payer)
        if case .rejected = outcome { return outcome }
        if isKnown, machineVersion < Self.budgetSharesSince || command.microUsd != 0 { return outcome }
        if let job { record.jobs[job].lease.reservations = reservations } else { record.reservations = reservations }
        if outcome == .done(count: 0) {
            if let job { record.jobs[job].lease.isOverBudget = true }
            if spec.asksForBudget, let job {
                // The worker first lets its other calls finish, and the request follows its report.
                record.jobs[job].lease.uncoveredMicroUsd = command.microUsd
            } else if spec.asksForBudget {
                _ = askForBudget(covering: command.microUsd, forStep: command.holder.step, key, &record, spec)
            }
        }
        putTask(record, at: key)
        return outcome
    }

    /// Adds or extends a reservation.
    /// - Parameter reservations: those that the lease has from before version 14. Later ones are rows of their own.
    mutating func reserve(
        _ command: BudgetReserved, among reservations: inout [BudgetReservation], within budget: RemainingBudget?,
        for payer: ReservationRecord
    ) -> Outcome {
        guard command.id != 0, let session = entry.session else { return .rejected(.invalid(field: "id")) }
        let expiresAt = position.now.adding(milliseconds: UInt64(command.timeoutMilliseconds)).microseconds
        if let known = reservations.firstIndex(where: { $0.id == command.id }) {
            // The call is still running.
            reservations[known].expiresAt = expiresAt
            return .done(count: 1)
        }
        // This is an extension that has arrived after the booking.
        if keepsReservations, command.microUsd == 0, command.worstCaseMicroUsd == 0 { return .done(count: 1) }
        guard let budget, command.microUsd <= budget.left else { return .done(count: 0) }
        reservations.removeAll { !isCurrent($0) }
        var reservation = BudgetReservation()
        reservation.id = command.id
        reservation.microUsd = command.amount(within: budget)
        reservation.expiresAt = expiresAt
        reservation.nodeID = session.node.rawValue
        reservation.bootID = session.boot.rawValue
        guard reservation.microUsd <= budget.unreserved, reservations.count < limits.reservationsPerLease else {
            return .rejected(.stale)
        }
        guard keepsReservations else {
            reservations.append(reservation)
            return .done(count: 1)
        }
        // A hedge has no estimate of its own.
        let estimate = command.microUsd > 0 ? command.microUsd : reservation.microUsd
        reservation.expiresAt = max(1, expiresAt)
        return addReservation(reservation, estimate: estimate, for: payer) ? .done(count: 1) : .rejected(.stale)
    }

    /// The smallest budget of the task and its ancestors; nil without any.
    public func budget(of key: TaskKey) -> UInt64? { budgetScopes(of: key).map(\.budget).min() }

    /// Nil if neither the task nor an ancestor has a budget.
    public func remainingBudget(of key: TaskKey) -> RemainingBudget? {
        let scopes = budgetScopes(of: key)
        guard !scopes.isEmpty else { return nil }
        var remaining = RemainingBudget(owner: key)
        for scope in scopes {
            let callers = ([scope.key] + indexes.waits.reserving.tasks(under: scope.key)).compactMap {
                tables.tasks[$0]
            }
            let held = callers.reduce(reserved(of: .task(scope.key))) { $0.addingSaturated(reservedBudget(of: $1)) }
            remaining.left = min(remaining.left, scope.left)
            remaining.unreserved = min(remaining.unreserved, scope.left - min(scope.left, held))
            if tables.tasks[scope.key] != nil { remaining.owner = scope.key }
        }
        limit(&remaining, toTokenOf: key)
        return remaining
    }

    /// What the running model calls of a task have reserved before version 14, in micro-dollars.
    func reservedBudget(of record: TaskRecord) -> UInt64 { reservedBudget(in: record.allReservations) }

    func reservedBudget(in reservations: some Sequence<BudgetReservation>) -> UInt64 {
        reservations.filter(isCurrent).reduce(0) { $0.addingSaturated($1.microUsd) }
    }

    private func isCurrent(_ reservation: BudgetReservation) -> Bool {
        let session = SessionKey(node: NodeID(reservation.nodeID), boot: BootID(reservation.bootID))
        return reservation.expiresAt > position.now.microseconds && tables.sessions[session] != nil
    }
}

extension TaskRecord {
    /// What counts against the task's budget.
    var spentMicroUSD: UInt64 { costMicroUsd.addingSaturated(descendantCostMicroUsd) }
}

extension BudgetReserved {
    /// What the command reserves.
    public func amount(within budget: RemainingBudget) -> UInt64 { min(budget.left, max(microUsd, worstCaseMicroUsd)) }
}

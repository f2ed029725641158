import Raft
import SwiftProtobuf

/// Model calls that workers make in parallel, through any nodes, share one budget (`design/state.md` 34).
extension ClusterState {
    mutating func apply(_ command: BudgetReserved) -> Outcome {
        let holder = command.holder
        guard let place = leasedJob(holder.leaseSha256, task: holder.taskID, step: holder.step) else {
            return .rejected(.fenced(current: Epoch(0)))
        }
        guard command.id != 0, let session = entry.session else { return .rejected(.invalid(field: "id")) }
        var (record, job) = job(at: place)
        var lease = record.jobs[job].lease
        if lease.reservations.contains(where: { $0.id == command.id }) { return .done(count: 1) }
        let budget = spec(of: place.task).budgetMicroUsd
        let left = budget - min(budget, record.costMicroUsd)
        let isCovered = command.microUsd <= left
        if isCovered {
            lease.reservations.removeAll { !isCurrent($0) }
            let amount = min(left, max(command.microUsd, command.worstCaseMicroUsd))
            guard reservedBudget(of: record) <= left - amount,
                lease.reservations.count < limits.reservationsPerLease
            else { return .rejected(.stale) }
            var reservation = BudgetReservation()
            reservation.id = command.id
            reservation.microUsd = amount
            reservation.expiresAt = position.now.adding(milliseconds: UInt64(command.timeoutMilliseconds)).microseconds
            reservation.nodeID = session.node.rawValue
            reservation.bootID = session.boot.rawValue
            lease.reservations.append(reservation)
        } else {
            lease.isOverBudget = true
        }
        record.jobs[job].lease = lease
        putTask(record, at: place.task)
        return .done(count: isCovered ? 1 : 0)
    }

    /// What the running model calls of a task have reserved, in micro-dollars.
    public func reservedBudget(of record: TaskRecord) -> UInt64 {
        record.jobs.flatMap(\.lease.reservations).filter(isCurrent).reduce(0) { $0.addingSaturated($1.microUsd) }
    }

    private func isCurrent(_ reservation: BudgetReservation) -> Bool {
        let session = SessionKey(node: NodeID(reservation.nodeID), boot: BootID(reservation.bootID))
        return reservation.expiresAt > position.now.microseconds && tables.sessions[session] != nil
    }
}

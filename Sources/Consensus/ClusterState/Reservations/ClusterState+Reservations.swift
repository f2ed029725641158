import Raft
import SwiftProtobuf

/// A reservation is a row of its own, so it lasts until its call is booked, however its lease or its task ends
/// (`design/budgets.md`).
extension ClusterState {
    /// How long a token's charge can still be replaced by the real cost. A token lives for at most a day.
    private static let chargeLifetimeMilliseconds: UInt64 = 24 * 3_600_000
    private static let maximumReservations = 100_000

    public var keepsReservations: Bool { machineVersion >= Self.lastingReservationsSince }

    /// What the running model calls have reserved of a budget, in micro-dollars. A dead node's calls are left out,
    /// because the calls that repeat them after a failover would otherwise wait for their timeout.
    func reserved(of budget: ReservationIndex.Budget) -> UInt64 {
        reservations(under: budget, ofLiveNodes: true).reduce(0) { $0.addingSaturated($1.reservation.microUsd) }
    }

    /// What a token will be charged for the calls of dead nodes at their timeout, in micro-dollars.
    func interruptedCost(ofToken id: UInt64) -> UInt64 {
        reservations(under: .token(id), ofLiveNodes: false).reduce(0) { $0.addingSaturated($1.estimateMicroUsd) }
    }

    private func reservations(under budget: ReservationIndex.Budget, ofLiveNodes: Bool) -> [ReservationRecord] {
        indexes.reservations.ids(under: budget).compactMap { tables.reservations[NumberKey($0)] }.filter {
            isAlive(node: $0.reservation.nodeID, boot: $0.reservation.bootID) == ofLiveNodes
        }
    }

    /// The boot's session cannot decide this, because it stays open while its node is down.
    func isAlive(node: UInt64, boot: UInt64) -> Bool {
        guard let record = tables.nodes[NumberKey(node)] else { return false }
        return record.bootID == boot && record.status != .left
    }

    /// Returns false if there are too many reservations.
    /// - Parameter payer: a row that names only the budgets.
    mutating func addReservation(_ reservation: BudgetReservation, estimate: UInt64, for payer: ReservationRecord)
        -> Bool
    {
        guard tables.reservations.count < Self.maximumReservations else { return false }
        var row = payer
        row.reservation = reservation
        row.estimateMicroUsd = estimate
        putReservation(row)
        return true
    }

    /// Returns false if no row has the ID.
    mutating func extendReservation(_ command: BudgetReserved) -> Bool {
        guard var row = ownReservation(command.id) else { return false }
        guard !row.isCharged else { return true }
        row.reservation.expiresAt = position.now.adding(milliseconds: UInt64(command.timeoutMilliseconds)).microseconds
        putReservation(row)
        return true
    }

    /// Frees the reservation that a report names, and returns its row. The caller books the real cost.
    mutating func endReservation(bookedBy command: UsageReported) -> ReservationRecord? {
        if var continuing = ownReservation(command.continuingReservation), !continuing.isCharged {
            // What is booked now must not count a second time as reserved.
            let cost = command.usage.costMicroUsd
            continuing.estimateMicroUsd = continuing.estimateMicroUsd.subtractingSaturated(cost)
            continuing.reservation.microUsd = continuing.reservation.microUsd.subtractingSaturated(cost)
            putReservation(continuing)
        }
        guard let row = ownReservation(command.reservation) else { return nil }
        removeReservation(NumberKey(command.reservation))
        if row.isCharged { changeSpending(ofToken: row.token) { $0.subtractingSaturated(row.estimateMicroUsd) } }
        return row
    }

    /// Books a call whose task has left the state on the budgets that remain.
    mutating func book(_ cost: UInt64, onBudgetsOf row: ReservationRecord) {
        guard cost > 0 else { return }
        changeSpending(ofToken: row.token) { $0.addingSaturated(cost) }
        for key in row.tasks {
            changeKeptBudget(of: key) { $0.spentMicroUsd = $0.spentMicroUsd.addingSaturated(cost) }
            guard var ancestor = tables.tasks[key] else { continue }
            ancestor.descendantCostMicroUsd = ancestor.descendantCostMicroUsd.addingSaturated(cost)
            touch(&ancestor)
            putTask(ancestor, at: key)
        }
    }

    /// The request has timed out, and its node has neither booked nor extended it.
    mutating func expireReservation(_ key: NumberKey) {
        guard var row = tables.reservations[key], !row.isCharged, row.token != 0 else { return removeReservation(key) }
        changeSpending(ofToken: row.token) { $0.addingSaturated(row.estimateMicroUsd) }
        row.isCharged = true
        row.reservation.expiresAt = position.now.adding(milliseconds: Self.chargeLifetimeMilliseconds).microseconds
        putReservation(row)
    }

    private func ownReservation(_ id: UInt64) -> ReservationRecord? {
        tables.reservations[NumberKey(id)].flatMap { Bytes.equal($0.tenant, entry.tenant) ? $0 : nil }
    }

    private mutating func putReservation(_ row: ReservationRecord) {
        let key = NumberKey(row.reservation.id)
        indexes.reservationChanged(key, from: tables.reservations[key], to: row)
        tables.reservations.put(row, at: key, &entry.changes)
    }

    private mutating func removeReservation(_ key: NumberKey) {
        guard let row = tables.reservations.remove(key, &entry.changes) else { return }
        indexes.reservationChanged(key, from: row.record, to: nil)
    }
}

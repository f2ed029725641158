import Raft
import SwiftProtobuf

/// Charges users, keys and teams the estimate of the calls that a node was making when it died (`design/budgets.md`).
extension ClusterState {
    /// How often the row of a node that is still alive is examined again.
    private static let runningRecheckMilliseconds: UInt64 = 10_000
    /// A charge can be replaced by the node's own report for longer than any budget's period.
    private static let runningChargeLifetimeMilliseconds: UInt64 = 32 * 24 * 3_600_000

    /// Replaces what the node has reported of this account's running calls. The same report has the cost of those
    /// that have ended since.
    mutating func replace(_ running: RunningSpending, of node: NodeID) {
        let key = BytesKey(["\(node.rawValue)".utf8, entry.tenant.utf8, running.account.utf8])
        if let old = tables.runningSpending[key] {
            if old.bootID == running.bootID {
                if old.hasChargedDay { refund(old) }
            } else if !old.hasChargedDay {
                // That boot's report is lost with its disk.
                charge(old)
            }
            removeRunningSpending(key)
        }
        guard running.microUsd > 0, tables.runningSpending.count < limits.spendingRows else { return }
        var row = RunningSpendingRecord()
        row.nodeID = node.rawValue
        row.bootID = running.bootID
        row.tenant = entry.tenant
        row.principal = running.principal
        row.microUsd = running.microUsd
        row.dueAt = position.now.adding(milliseconds: UInt64(running.timeoutMilliseconds) + 1).microseconds
        putRunningSpending(row, at: key)
    }

    mutating func expireRunningSpending(_ key: BytesKey) {
        guard var row = tables.runningSpending[key], !row.hasChargedDay else { return removeRunningSpending(key) }
        var delay = Self.runningRecheckMilliseconds
        if !isAlive(node: row.nodeID, boot: row.bootID) {
            charge(row)
            row.chargedDay = UInt64(WallDay(containing: clock.latest).rawValue)
            delay = Self.runningChargeLifetimeMilliseconds
        }
        row.dueAt = position.now.adding(milliseconds: delay).microseconds
        putRunningSpending(row, at: key)
    }

    private mutating func charge(_ row: RunningSpendingRecord) {
        var spending = Spending()
        spending.principal = row.principal
        spending.microUsd = row.microUsd
        add(spending, ofTenant: row.tenant, on: WallDay(containing: clock.latest))
    }

    private mutating func refund(_ row: RunningSpendingRecord) {
        let key = BytesKey([row.tenant.utf8, row.principal.utf8])
        guard var record = tables.spending[key] else { return }
        if record.day == row.chargedDay { record.microUsd = record.microUsd.subtractingSaturated(row.microUsd) }
        record.totalMicroUsd = record.totalMicroUsd.subtractingSaturated(row.microUsd)
        tables.spending.put(record, at: key, &entry.changes)
    }

    private mutating func putRunningSpending(_ row: RunningSpendingRecord, at key: BytesKey) {
        indexes.runningSpendingChanged(key, from: tables.runningSpending[key], to: row)
        tables.runningSpending.put(row, at: key, &entry.changes)
    }

    private mutating func removeRunningSpending(_ key: BytesKey) {
        guard let row = tables.runningSpending.remove(key, &entry.changes) else { return }
        indexes.runningSpendingChanged(key, from: row.record, to: nil)
    }
}

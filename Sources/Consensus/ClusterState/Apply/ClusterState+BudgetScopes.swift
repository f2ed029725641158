import Raft

/// A budget that bounds a task: its own or an ancestor's. Amounts are in micro-dollars.
struct BudgetScope {
    let key: TaskKey
    let budget: UInt64
    let spent: UInt64

    var left: UInt64 { budget - min(budget, spent) }
}

/// Finds the budgets of a task, and keeps a parent's after its eviction for the children that run again
/// (`design/state.md` 34).
extension ClusterState {
    /// The nearest first.
    func budgetScopes(of key: TaskKey) -> [BudgetScope] {
        task(key).map { budgetScopes(of: key, $0.record, $0.spec) } ?? []
    }

    /// Also for a task that is about to come back from PostgreSQL.
    func budgetScopes(of key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> [BudgetScope] {
        var scopes: [BudgetScope] = []
        var parent: BudgetRecord?
        for member in record.ancestors(of: key).reversed() + [key] {
            let row =
                tables.budgets[member]
                ?? (member == key ? BudgetRecord(record, spec) : task(member).map { BudgetRecord($0.record, $0.spec) })
            defer { parent = row }
            guard let row else { continue }
            // A child's copy of its parent's budget counts only once the original is gone, because that can change.
            let budget = row.hasOwnBudgetMicroUsd && parent != nil ? row.ownBudgetMicroUsd : row.budgetMicroUsd
            if budget > 0 { scopes.append(BudgetScope(key: member, budget: budget, spent: row.spentMicroUsd)) }
        }
        return scopes.reversed()
    }

    /// Called before a task is evicted.
    mutating func keepBudget(of key: TaskKey) {
        guard machineVersion >= Self.budgetChangesSince, let record = tables.tasks[key],
            record.children > 0 || record.descendantCostMicroUsd > 0
        else {
            return
        }
        let row = BudgetRecord(record, spec(of: key))
        guard row.budgetMicroUsd > 0 else { return }
        if tables.budgets.count >= limits.keptBudgets, let oldest = indexes.keptBudgets.first {
            removeKeptBudget(oldest.subject)
        }
        putKeptBudget(row, at: key)
    }

    /// Does nothing unless the task's budget is kept.
    mutating func changeKeptBudget(of key: TaskKey, _ change: (inout BudgetRecord) -> Void) {
        guard var row = tables.budgets[key] else { return }
        change(&row)
        putKeptBudget(row, at: key)
    }

    /// Gives a task that comes back from PostgreSQL what its descendants have spent and been granted meanwhile.
    mutating func adoptKeptBudget(of key: TaskKey, _ record: inout TaskRecord, _ spec: inout TaskSpec) {
        guard let row = tables.budgets[key] else { return }
        let unknown = row.spentMicroUsd - min(row.spentMicroUsd, record.spentMicroUSD)
        record.descendantCostMicroUsd = record.descendantCostMicroUsd.addingSaturated(unknown)
        spec.budgetMicroUsd = row.budgetMicroUsd
        if !row.hasOwnBudgetMicroUsd { spec.clearOwnBudgetMicroUsd() }
        removeKeptBudget(key)
    }

    private mutating func putKeptBudget(_ row: BudgetRecord, at key: TaskKey) {
        var row = row
        row.changedAt = max(1, position.now.microseconds)
        indexes.keptBudgetChanged(key, from: tables.budgets[key], to: row)
        tables.budgets.put(row, at: key, &entry.changes)
    }

    mutating func removeKeptBudget(_ key: TaskKey) {
        guard let row = tables.budgets.remove(key, &entry.changes) else { return }
        indexes.keptBudgetChanged(key, from: row.record, to: nil)
    }
}

extension [BudgetScope] {
    /// The budget with the least left; among equals, the most distant.
    var tightest: BudgetScope? { reversed().min { $0.left < $1.left } }
}

extension BudgetRecord {
    fileprivate init(_ record: TaskRecord, _ spec: TaskSpec) {
        self.init()
        budgetMicroUsd = spec.budgetMicroUsd
        if spec.hasOwnBudgetMicroUsd { ownBudgetMicroUsd = spec.ownBudgetMicroUsd }
        spentMicroUsd = record.spentMicroUSD
    }
}

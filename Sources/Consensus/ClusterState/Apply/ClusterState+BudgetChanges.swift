import FoundationEssentials
import Raft
import SwiftProtobuf

/// Lets a task continue after it has spent its budget: a resume or an approval sets a new one (`design/state.md` 34).
extension ClusterState {
    /// The budget that a resume sets: the one with the least left, or a new one for the task itself.
    func budgetHolder(of key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> BudgetScope {
        budgetScopes(of: key, record, spec).tightest ?? BudgetScope(key: key, budget: 0, spent: record.spentMicroUSD)
    }

    /// Asks to double the budget that has the least left. The caller writes the record.
    /// - Returns: false if the call's cost is covered by now.
    mutating func askForBudget(
        covering cost: UInt64, forStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec
    ) -> Bool {
        guard let holder = budgetScopes(of: key).tightest, holder.left < cost else { return false }
        let budget = holder.budget
        let spent = holder.spent
        var request = BudgetRequest()
        request.taskID = holder.key.id
        request.microUsd = max(budget, spent).addingSaturated(max(budget, cost))
        request.uncoveredMicroUsd = cost
        let owner = holder.key == key ? "" : " of \(holder.key.id)"
        let subject =
            "Raise the budget\(owner) from $\(budget.dollars) to $\(request.microUsd.dollars). $\(spent.dollars) is "
            + "spent, and the next model call needs about $\(cost.dollars)."
        touch(&record)
        askForApproval(
            ofStep: step, key, &record, spec, subject: subject, request: ("amas:budget:\(request.microUsd)", 0))
        record.approvals[record.approvals.count - 1].budget = request
        return true
    }

    /// The budget that an approval sets. Nil if the request is not for one, or if the amount does not cover its call.
    func budgetChange(approving approval: ApprovalRecord, of key: TaskKey, with amount: UInt64) -> (TaskKey, UInt64)? {
        let scopes = budgetScopes(of: key)
        let named = scopes.first { Bytes.equal($0.key.id, approval.budget.taskID) }
        guard approval.hasBudget, let holder = named ?? scopes.tightest else { return nil }
        guard amount > 0 else { return (holder.key, max(approval.budget.microUsd, holder.budget)) }
        return amount >= holder.spent.addingSaturated(approval.budget.uncoveredMicroUsd) ? (holder.key, amount) : nil
    }

    /// Also approves the requests of the task and its descendants that the new budget covers.
    mutating func setBudget(of key: TaskKey, to amount: UInt64, by user: String) {
        if var record = tables.tasks[key] {
            var spec = spec(of: key)
            spec.budgetMicroUsd = amount
            spec.clearOwnBudgetMicroUsd()
            // A budget that a user sets replaces that of a conversation token.
            record.conversationToken = 0
            putSpec(spec, at: key, of: &record)
            touch(&record)
            putTask(record, at: key)
            approveCoveredRequests(of: key, by: user)
        } else {
            changeKeptBudget(of: key) { row in
                row.budgetMicroUsd = amount
                row.clearOwnBudgetMicroUsd()
            }
        }
        guard hasUnfinishedDescendants(key) else { return }
        var work = WorkRecord()
        work.user = user
        addWork(.fundDescendants(key), work)
    }

    /// Returns true when all descendants have been examined.
    mutating func continueFunding(descendantsOf ancestor: TaskKey, _ work: WorkRecord) -> Bool {
        visitDescendants(of: ancestor, for: .fundDescendants(ancestor), work) { state, key in
            state.approveCoveredRequests(of: key, by: work.user)
        }
    }

    private mutating func approveCoveredRequests(of key: TaskKey, by user: String) {
        guard var record = tables.tasks[key], !record.status.isTerminal, record.status != .cancelling,
            record.approvals.contains(where: \.awaitsBudget), let left = remainingBudget(of: key)?.left
        else { return }
        var decision = StepDecided()
        decision.isApproved = true
        decision.decidedBy = user
        decision.reason = "the budget was raised"
        let spec = spec(of: key)
        while let place = record.approvals.firstIndex(where: { $0.awaitsBudget && $0.budget.uncoveredMicroUsd <= left })
        {
            decide(approvalAt: place, by: decision, hasTimedOut: false, key, &record, spec)
        }
        putTask(record, at: key)
    }
}

extension ApprovalRecord {
    public var awaitsBudget: Bool { code == .awaited && hasBudget }
}

extension UInt64 {
    /// Micro-dollars as dollars with two to six decimals. Apply stores this text.
    fileprivate var dollars: String {
        var fraction = String(1_000_000 + self % 1_000_000).dropFirst()
        while fraction.count > 2, fraction.last == "0" { fraction.removeLast() }
        return "\(self / 1_000_000).\(fraction)"
    }
}

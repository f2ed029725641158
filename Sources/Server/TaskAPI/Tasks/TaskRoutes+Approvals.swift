import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import Orchestration
import SwiftProtobuf

extension TaskRoutes {
    /// `POST /api/v1/tasks/{task_id}/approve`
    func approveStep(_ call: Call) async throws(Problem) -> Answer { try await decide(call, isApproved: true) }

    /// `POST /api/v1/tasks/{task_id}/reject`
    func rejectStep(_ call: Call) async throws(Problem) -> Answer { try await decide(call, isApproved: false) }

    private func decide(_ call: Call, isApproved: Bool) async throws(Problem) -> Answer {
        let key = try key(call)
        var fields = try fields(of: call, known: ["step", "reason", "request", "budget_usd"])
        let reason = fields.text("reason", 0...limits.cancelReasonBytes) ?? ""
        let step = fields.text("step", 1...limits.stepIDBytes)
        let request = fields.text("request", 1...limits.approvalRequestBytes) ?? ""
        let budget = try fields.newBudget(limits, in: cluster.state)
        if budget > 0, !isApproved { fields.refuse("budget_usd", "is only for an approval") }
        try fields.check()
        if !request.isEmpty { try cluster.state.requireWorkers(for: "request") }
        var command = StepDecided()
        command.taskID = key.id
        do throws(Problem) {
            command.stepID = try await waitingStep(of: key, named: step, request: request)
        } catch {
            return try await commands.triggered(commands.firstOutcome(under: idempotency(call), call, despite: error))
        }
        command.isApproved = isApproved
        command.decidedBy = call.caller.name
        command.reason = reason
        command.request = request
        command.budgetMicroUsd = budget
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        switch try await commands.propose(.stepDecided(command), call) {
        case .accepted(let accepted): return try await commands.triggered(accepted)
        case .rejected(.unknownStep): throw .invalid("step", "the task has no step with this ID")
        case .rejected(.invalid(field: "budget_usd")):
            throw .invalid(
                "budget_usd", "needs a request for a higher budget, and must cover what is spent and the next call")
        case .rejected(.invalid(field: "request")):
            throw .invalid("request", "is required because several requests are open; the task's progress lists them")
        case .rejected(.stale): throw Problem(.wrongState, "the step is awaiting approval of another request")
        case .rejected(.wrongState): throw Problem(.wrongState, "the step is not awaiting approval")
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    /// Where only one waits it need not be named.
    private func waitingStep(of key: TaskKey, named name: String?, request: String) async throws(Problem) -> String {
        if let name { return name }
        let state = try await newest()
        guard let view = state.task(key) else { throw refusal(.unknownTask) }
        if let wait = view.record.approvalWaits.first(where: { $0.request == request }) {
            return view.spec.steps[Int(wait.step)].id
        }
        let waiting = Set(view.record.openApprovals.map(\.step)).sorted().map { view.spec.steps[Int($0)].id }
        guard let first = waiting.first else { throw Problem(.wrongState, "no step of the task is awaiting approval") }
        guard waiting.count == 1 else {
            throw .invalid(
                "step", "is required because several steps are awaiting approval: \(waiting.joined(separator: ", "))")
        }
        return first
    }
}

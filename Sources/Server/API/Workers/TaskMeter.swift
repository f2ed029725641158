import APICore
import Access
import ClusterState
import Orchestration
import Providers
import SwiftProtobuf
import TextEncoding

/// Keeps a model call that a worker makes with its lease within the task's budget, and adds its cost to the task.
struct TaskMeter: Sendable {
    private let cluster: any ClusterService
    private let key: TaskKey
    private let step: UInt32
    /// Whether the task's budget, not the request's own, bounds the call.
    private var limitsCall: Bool = false

    private static let exhausted = Problem(
        .insufficientQuota, "the rest of the task's budget_usd does not cover this call")

    /// Nil for every other credential.
    init?(_ call: Call, on cluster: any ClusterService, limiting options: inout RoutingOptions) throws(Problem) {
        guard case .lease(let id, let step) = call.caller.credential, let key = TaskKey(tenant: call.tenant, id: id)
        else {
            return nil
        }
        (self.cluster, self.key, self.step) = (cluster, key, step)
        guard let left = cluster.state.task(key)?.budgetLeft.map({ MicroUSD(Int64(clamping: $0)) }) else { return }
        guard left > .zero else { throw Self.exhausted }
        guard options.maximumCost.map({ left < $0 }) ?? true else { return }
        (options.maximumCost, limitsCall) = (left, true)
    }

    func book<Value>(_ answer: RoutedAnswer<Value>, model: String) async {
        await book(answer.usage, answer.cost, provider: answer.provider.text, model: model)
    }

    func book(_ stream: RoutedStream) async {
        await book(stream.usage, stream.cost, provider: stream.provider.text, model: stream.model)
    }

    /// Books what failed attempts have cost. Returns a problem if the task's budget was the cause.
    func book(_ error: RoutingError) async -> Problem? {
        let usage = error.attempts.compactMap(\.usage).reduce(TokenUsage(input: 0, output: 0), +)
        await book(usage, error.attempts.reduce(.zero) { $0 + $1.cost }, provider: "", model: "")
        guard limitsCall, case .overBudget = error else { return nil }
        return Self.exhausted
    }

    /// The response waits for the commit, so that the worker's next call sees the cost.
    private func book(_ tokens: TokenUsage, _ cost: MicroUSD, provider: String, model: String) async {
        guard tokens.input + tokens.output > 0 || cost > .zero else { return }
        var command = UsageReported()
        (command.taskID, command.step, command.isCurrent) = (key.id, step, true)
        (command.usage.provider, command.usage.model) = (provider, model.cut(toBytes: Limits.version1.nameBytes))
        (command.usage.inputTokens, command.usage.outputTokens) = (
            UInt64(clamping: tokens.input), UInt64(clamping: tokens.output)
        )
        command.usage.costMicroUsd = UInt64(clamping: cost.amount)
        // In a task of its own: the call is paid for even if its client has gone.
        await Task { [command] in _ = try? await cluster.propose(.usageReported(command), tenant: key.tenant, act: nil)
        }.value
    }
}

extension TaskView {
    /// In micro-dollars; nil without a budget.
    var budgetLeft: UInt64? {
        let budget = spec.budgetMicroUsd
        return budget == 0 ? nil : budget - min(budget, record.costMicroUsd)
    }
}

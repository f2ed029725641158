import AgentRuntime
import ClusterState
import Providers

/// A step's way to the models: within its task's budget and time, and with every expense noted.
struct MeteredReasoner: Reasoner {
    let reasoner: any Reasoner
    let run: TaskRun
    let ordinal: UInt32
    let journal: StepJournal?

    /// How often a step looks whether others have left it something.
    private static let pause = Duration.milliseconds(50)

    var acceptsSourceText: Bool { reasoner.acceptsSourceText }

    func reason(_ request: ReasoningRequest) async -> ReasoningOutcome {
        var request = request
        if let deadline = run.answerDeadline {
            guard deadline > .now else { return ReasoningOutcome(answer: nil, attempts: []) }
            request.deadline = deadline
        }
        if let budget = run.cluster.state.task(run.key)?.spec.budgetMicroUsd, budget > 0 {
            guard let share = await share(of: budget, until: request.deadline) else {
                return ReasoningOutcome(answer: nil, attempts: [])
            }
            request.maximumCostMicroUSD = Int64(clamping: share)
        }
        let start = ContinuousClock.now
        let outcome = await reasoner.reason(request)
        if let journal { journal.record(ModelCall(outcome, since: start), prompt: request.chat.messages) }
        run.expenses.add(outcome, of: ordinal)
        return outcome
    }

    /// Waits while calls of other steps may still cost all that is left. Nil where the time is up first, or the run is cancelled.
    private func share(of budget: UInt64, until deadline: ContinuousClock.Instant?) async -> UInt64? {
        while deadline.map({ $0 > .now }) ?? true {
            let logged = run.cluster.state.task(run.key)?.record.costMicroUsd ?? 0
            if let share = run.expenses.reserve(for: ordinal, of: budget - min(logged, budget)) { return share }
            guard (try? await Task.sleep(for: Self.pause)) != nil else { return nil }
        }
        return nil
    }
}

import AgentRuntime
import ClusterState
import Providers
import SwiftProtobuf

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
        await run.bookCost(ofRunningStep: ordinal)
        var request = request
        if let deadline = run.answerDeadline {
            guard deadline > .now else { return ReasoningOutcome(answer: nil, attempts: []) }
            request.deadline = deadline
        }
        let reservation = RequestReservation(
            BudgetReserver(cluster: run.cluster, key: run.key, holder: run.holder(ofStep: ordinal)))
        let isShared = isBudgetShared
        let asksForBudget = isShared && run.cluster.state.task(run.key)?.spec.asksForBudget == true
        if isShared {
            request.cutsAtMaximumCost = !asksForBudget
            do throws(BudgetReserver.Failure) {
                request.maximumCostMicroUSD = Int64(clamping: try await reserve(reservation, for: request))
            } catch {
                var outcome = ReasoningOutcome(answer: nil, attempts: [])
                outcome.refusal = "the rest of budget_usd does not cover the model call"
                if case .exhausted = error { outcome.awaitsBudget = asksForBudget }
                return outcome
            }
        } else if let budget = run.cluster.state.task(run.key)?.spec.budgetMicroUsd, budget > 0 {
            guard let share = await share(of: budget, until: request.deadline) else {
                return ReasoningOutcome(answer: nil, attempts: [])
            }
            request.maximumCostMicroUSD = Int64(clamping: share)
        }
        let start = ContinuousClock.now
        var (outcome, response) = await call(request, with: reservation)
        if outcome.answer == nil, case .exhausted? = reservation.failure {
            outcome.refusal = "the rest of budget_usd does not cover another attempt of the model call"
            outcome.awaitsBudget = asksForBudget
        }
        if let journal {
            var entry = ModelCall(outcome, since: start)
            if let response { entry.setResponse(response.answer.value) }
            journal.record(entry, prompt: response?.prompt(for: request) ?? ModelPrompt(request.chat))
        }
        run.expenses.add(outcome, of: ordinal)
        if isShared {
            await book(freeing: reservation)
        } else {
            run.holdCost(ofStep: ordinal)
        }
        return outcome
    }

    /// Whether calls through other nodes may spend the task's budget too: those of its relatives or of its workers.
    /// A task that asks for more also reserves in the log, which makes the request.
    private var isBudgetShared: Bool {
        let state = run.cluster.state
        guard state.supportsReservations, let spec = state.task(run.key)?.spec, state.budget(of: run.key) != nil else {
            return false
        }
        return spec.hasLineage || spec.hasWorkerSteps || spec.asksForBudget
    }

    private func call(
        _ request: ReasoningRequest, with reservation: RequestReservation
    ) async -> (outcome: ReasoningOutcome, response: ProviderReasoner.Response?) {
        guard var routed = reasoner as? ProviderReasoner else { return (await reasoner.reason(request), nil) }
        routed.reservation = reservation
        return await routed.call(request)
    }

    /// Returns the most that the first attempt may cost.
    private func reserve(
        _ reservation: RequestReservation, for request: ReasoningRequest
    ) async throws(BudgetReserver.Failure) -> UInt64 {
        let costs = (reasoner as? ProviderReasoner)?.estimatedCosts(of: request) ?? []
        let timeout = min(
            request.deadline.map { $0 - .now } ?? ProviderReasoner.longestWait, ProviderReasoner.longestWait)
        return try await reservation.reserve(oneOf: costs, for: timeout)
    }

    private func book(freeing reservation: RequestReservation) async {
        var command = UsageReported()
        command.taskID = run.key.id
        command.step = ordinal
        command.isCurrent = true
        let usage = run.expenses.spent(by: ordinal) ?? StepUsage()
        command.usage = usage
        reservation.complete(&command)
        await run.cluster.bookCost(command, tenant: run.key.tenant)
        run.expenses.subtract(usage, from: ordinal)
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

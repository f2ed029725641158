public import AgentRuntime
public import ClusterState
public import Learning
public import Providers
import SwiftProtobuf

/// What the models expect of a task.
public struct Prediction: Sendable {
    public struct Recommendation: Sendable {
        public let agent: String
        public let score: Double
        public let reasons: [String]
    }

    private static let recommendations: Int = 5

    /// A task completes if any of its steps does. Their failures are correlated, so this is that of the best first step.
    public let success: Double
    /// Along the plan's longest path, without time in the queue.
    public let seconds: Quantiles
    public let costUSD: Quantiles
    public let quality: Double
    public let confidence: Double
    /// Of the agent with the least history.
    public let samples: Int
    /// The best first.
    public let recommended: [Recommendation]
    public private(set) var risks: [String] = []
    public let version: String

    /// - Parameter spec: with its steps and conditions.
    public init(_ spec: TaskSpec, ranking: Ranking, learned: LearnedModels) {
        let steps = spec.steps.map { step in
            ranking.candidates.first { spec.steps.count == 1 && $0.estimate.rating.agent == step.agent }?.estimate
                ?? learned.estimate(step.agent, for: spec)
        }
        var ends: [Quantiles] = []
        for (step, estimate) in zip(spec.steps, steps) {
            let start = step.needs.reduce(Quantiles.zero) { $0.raised(to: ends[Int($1)]) }
            ends.append(start + estimate.seconds)
        }
        success = zip(spec.steps, steps).filter { $0.0.needs.isEmpty }.map(\.1.success).max() ?? 0
        seconds = ends.reduce(.zero) { $0.raised(to: $1) }
        costUSD = steps.reduce(.zero) { $0 + $1.costUSD }
        quality = steps.reduce(0) { $0 + ($1.rating.quality ?? StepEstimate.priorQuality) } / Double(steps.count)
        confidence = steps.map(\.confidence).min() ?? 0
        samples = steps.map(\.rating.samples).min() ?? 0
        recommended = ranking.candidates.sorted { $0.score > $1.score }.prefix(Self.recommendations)
            .map { Recommendation(agent: $0.estimate.rating.agent, score: max(0, $0.score), reasons: $0.reasons) }
        version = learned.version
        findRisks(spec, steps, learned.health)
    }

    private mutating func findRisks(_ spec: TaskSpec, _ steps: [StepEstimate], _ health: LearnedModels.Health) {
        if health != .healthy { risks.append("the models are not in use: \(health.explanation)") }
        for step in steps {
            let (agent, count) = (step.rating.agent, risks.count)
            if step.rating.samples == 0 {
                risks.append("no history for \(agent) on this task type; its estimates are priors")
            } else if !step.hasAmounts {
                risks.append("\(agent) has completed no step with the current provider; duration and cost are priors")
            }
            if step.success < 0.7 { risks.append("\(agent) often fails on such tasks") }
            if step.isExtrapolated { risks.append("the input is much larger than any that \(agent) has finished") }
            risks[count...].removeAll(where: risks[..<count].contains)
        }
        if steps.allSatisfy(\.hasAmounts) {
            if let deadline = spec.deadlineSeconds, seconds.p90 > deadline {
                risks.append("the task may miss its deadline")
            }
            if let budget = spec.budgetUSD, costUSD.p90 > budget { risks.append("the task may exceed its budget") }
        }
        if spec.conditions.loadPermille >= 1_000 { risks.append("all slots are busy, so the task will be queued") }
        if spec.conditions.openBreakersPermille > 0 { risks.append("a provider's circuit breaker is open") }
    }
}

extension LearnedModels {
    func estimate(_ agent: String, for spec: TaskSpec) -> StepEstimate {
        models.estimate(
            Features(
                taskType: spec.taskType, agent: agent, user: spec.createdBy, spec.conditions,
                planSteps: spec.steps.count,
                descriptionBytes: spec.description_p.utf8.count, priority: spec.priority))
    }

    public func ranking(of agents: [AgentID], for spec: TaskSpec) -> Ranking {
        Ranking(
            agents.map { estimate($0.rawValue, for: spec) }, deadlineSeconds: spec.deadlineSeconds,
            budgetUSD: spec.budgetUSD)
    }
}

extension LearnedModels.Health {
    var explanation: String { self == .damaged ? "they are damaged" : "they predict worse than the base rate" }
}

extension Ranking.Candidate {
    var reasons: [String] {
        func percent(_ share: Double) -> String { "\(Int((share * 100).rounded())) %" }
        let rating = estimate.rating
        guard rating.samples > 0 || rating.quality != nil else { return ["no history yet"] }
        var reasons = [
            "success rating \(percent(rating.success)) after \(rating.samples) \(rating.samples == 1 ? "step" : "steps")"
        ]
        if let quality = rating.quality {
            reasons.append("quality \(percent(quality))\(rating.feedbackSamples > 0 ? " by feedback" : "")")
        }
        if onTime < 0.99 { reasons.append("\(percent(onTime)) chance of meeting the deadline") }
        if costPenalty > 0 {
            reasons.append(costPenalty >= 1 ? "over the budget" : "\(percent(costPenalty * 10)) of the highest cost")
        }
        return reasons
    }
}

extension TaskSpec {
    fileprivate var deadlineSeconds: Double? { deadlineMilliseconds == 0 ? nil : Double(deadlineMilliseconds) / 1e3 }
    fileprivate var budgetUSD: Double? { budgetMicroUsd == 0 ? nil : Double(budgetMicroUsd) / 1e6 }
}

extension TaskConditions {
    /// All but the size of the input.
    public init(_ state: ClusterState, providers: [ProviderConfiguration]) {
        self.init()
        let counts = state.counts
        let running = counts[.assigned] + counts[.executing]
        loadPermille = UInt32(clamping: (running + counts.queued) * 1_000 / max(1, running + state.freeSlots))
        var open = 0
        for configured in providers {
            let view = state.provider(configured.id.text)
            if view?.breaker ?? .closed != .closed {
                open += 1
            } else if provider.isEmpty, view?.isDisabled != true {
                provider = configured.id.text
            }
        }
        openBreakersPermille = UInt32(open * 1_000 / max(1, providers.count))
    }
}

public import AgentRuntime
public import Egress
public import Learning

/// The agents of a task type, sorted by whether they can take one task.
public struct Candidates: Sendable {
    public let type: TaskType
    /// In the table's order. If no agent can take the task, the first one: it reports what is wrong.
    public let able: [AgentID]
    /// Those before the first able one.
    let passedOver: [AgentID]
    /// Whether a built-in agent takes the type.
    public let isBuiltIn: Bool

    /// Nil if no agent takes the type. Resolves the target in the file system.
    public init?(
        for type: TaskType, input: AgentInput, among known: KnownAgents, _ workspace: Workspace, _ egress: EgressPolicy
    ) {
        let all = known.agents(for: type)
        guard let first = all.first else { return nil }
        let able =
            all.count == 1
            ? all : all.filter { $0.validate(input, in: workspace).isEmpty && $0.refusal(of: input, by: egress) == nil }
        self.type = type
        self.able = able.isEmpty ? [first.id] : able.map(\.id)
        passedOver = able.isEmpty ? [] : all.prefix { $0.id != able[0].id }.map(\.id)
        isBuiltIn = known.builtIn.agent(first.id) != nil
    }
}

/// The agent for a task that names none, and why. It goes into the command, so no node chooses again.
public struct Selection: Sendable, Equatable {
    public enum Policy: String, Sendable, CaseIterable {
        case table, learned
    }

    public let agent: AgentID
    public let policy: Policy
    /// The probability with which this agent was chosen.
    public let propensity: Double
    public private(set) var reasons: [String]

    /// The first able agent in the table.
    public init(firstOf candidates: Candidates) {
        (agent, policy, propensity) = (candidates.able[0], .table, 1)
        reasons =
            ["\(agent) takes \(candidates.type)"]
            + candidates.passedOver.map { "\($0) takes it too, but not this input" }
            + candidates.able.dropFirst().map { "\($0) takes it too, and gets the tasks that name it" }
    }

    /// By Thompson sampling, or by the table if the models are not healthy.
    /// - Parameters:
    ///   - ranking: of the able candidates.
    ///   - seed: nil for the agent with the best expected score.
    public init(among candidates: Candidates, ranking: Ranking, health: LearnedModels.Health, seed: UInt64?) {
        guard health == .healthy, candidates.able.count > 1 else {
            self.init(firstOf: candidates)
            if health != .healthy { reasons.append("the models are not in use: \(health.explanation)") }
            return
        }
        let order = ranking.candidates.indices.sorted { ranking.candidates[$0].score > ranking.candidates[$1].score }
        let choice = seed.map(ranking.choose) ?? (index: order[0], propensity: 1)
        let shown = [choice.index] + order.filter { $0 != choice.index }.prefix(4)
        let isBest = ranking.candidates[choice.index].score >= ranking.candidates[order[0]].score
        let agent = candidates.able[choice.index]
        let headline =
            "\(agent) was selected by Thompson sampling among \(order.count) agents\(isBest ? "" : ", to explore")"
        let figures = shown.map { "\(candidates.able[$0]): \(ranking.candidates[$0].reasons.joined(separator: ", "))" }
        self.init(agent: agent, propensity: choice.propensity, reasons: [headline] + figures)
    }

    private init(agent: AgentID, propensity: Double, reasons: [String]) {
        (self.agent, policy, self.propensity, self.reasons) = (agent, .learned, propensity, reasons)
    }
}

import AgentRuntime
import AnalysisKit
import ClusterState
import Egress
import Learning
import Orchestration
import SwiftProtobuf

/// What a task's agents are selected and its outcome is predicted with.
struct SelectionContext: Sendable {
    var user: String
    var learned: LearnedModels
    var sizes: TargetSizes
    /// All but the size of the input.
    var conditions: TaskConditions
    /// The cluster setting `learned_selection`.
    var learnsBuiltInTypes: Bool
    /// Nil where nothing is submitted: then the best agent is taken without sampling.
    var seed: UInt64?
    var uploadBytes: UInt64 = 0
}

extension TaskDraft {
    /// Ranks the agents that can take the task, and selects one unless the client has.
    mutating func select(
        _ known: KnownAgents, _ workspace: Workspace, _ egress: EgressPolicy, _ context: SelectionContext
    ) {
        let isChosen = agents != nil || plan != nil
        if isChosen, policy != nil { refuse("selection", "cannot be combined with agents or plan") }
        let type = TaskType(rawValue: spec.taskType)
        guard let candidates = Candidates(for: type, input: input(with: parameters), among: known, workspace, egress)
        else {
            guard !spec.taskType.isEmpty else { return }
            let names = known.taskTypes
            let similar =
                Spelling.nearest(to: spec.taskType, among: names) ?? names.first { $0.hasPrefix(spec.taskType) }
            let hint = similar.map { " (did you mean \($0)?)" } ?? ""
            return refuse(
                "task_type", "no agent handles this task type\(hint); valid types: \(names.joined(separator: ", "))")
        }
        let ranking = context.learned.ranking(of: candidates.able, for: spec)
        self.ranking = ranking
        guard !isChosen else { return }
        switch policy ?? (context.learnsBuiltInTypes || !candidates.isBuiltIn ? .learned : .table) {
        case .table: selection = Selection(firstOf: candidates)
        case .learned:
            selection = Selection(
                among: candidates, ranking: ranking, health: context.learned.health, seed: context.seed)
            spec.selectionSeed = context.seed ?? 0
        }
    }
}

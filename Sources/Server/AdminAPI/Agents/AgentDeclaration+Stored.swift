import AgentRuntime
import ClusterState

extension AgentView {
    /// The entity tag of this version.
    var entityTag: String { "\"\(record.revision)\"" }
}

extension AgentDeclaration {
    /// Declares a stored agent whose tools this node lacks, because a newer release has defined it.
    init(lacking view: AgentView) {
        self.init(
            id: AgentID(rawValue: view.id), name: view.record.spec.name, description: view.record.spec.description_p,
            taskTypes: view.record.spec.taskTypes.map { TaskType(rawValue: $0) }, tools: [], prompt: "", target: [],
            parameters: [], needsOneOf: [])
    }
}

import AgentRuntime
import ClusterState

extension AgentView {
    /// The entity tag of this version.
    var entityTag: String { "\"\(record.revision)\"" }
}

extension AgentDeclaration {
    /// Of one whose tools this node does not have: made on a newer one.
    init(lacking view: AgentView) {
        self.init(
            id: AgentID(rawValue: view.id), name: view.record.spec.name, description: view.record.spec.description_p,
            taskTypes: view.record.spec.taskTypes.map { TaskType(rawValue: $0) }, tools: [], prompt: "", target: [],
            parameters: [], needsOneOf: [])
    }
}

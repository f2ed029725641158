/// The files that `amas new` creates for one kind of project.
protocol AgentTemplate {
    var documents: [TaskArtifacts.Document] { get }

    /// Explains how to test the agent and start its worker.
    func instructions(directory: String) -> String
}

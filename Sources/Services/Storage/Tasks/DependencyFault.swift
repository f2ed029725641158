public import ClusterState

/// Why a step cannot have the result of a task that its own task depends on. The step must not run without it.
public struct DependencyFault: Error, Sendable {
    public let message: String
    /// Whether the step can wait for the result.
    public let isTemporary: Bool

    /// Returns the dependency if it has its result.
    /// - Parameter task: nil if neither the state nor PostgreSQL has it.
    public static func check(_ task: StoredTask?, _ key: TaskKey) throws(DependencyFault) -> StoredTask {
        let name = "the dependency \(key.id)"
        guard let task, !task.isLostInRecovery else {
            throw DependencyFault(message: "\(name) was deleted, or lost with PostgreSQL's data", isTemporary: false)
        }
        guard task.status == .completed else {
            throw DependencyFault(
                message: "\(name) was run again, and is \(task.status.name)", isTemporary: !task.status.isTerminal)
        }
        return task
    }
}

public import Access
public import ClusterState
public import JSON
public import Orchestration
public import Storage

/// Checks and reads tasks as the API does for its clients.
public protocol TaskIntake: Sendable {
    /// - Parameter body: as for `POST /api/v1/tasks`.
    func prepare(_ body: JSONValue, for principal: Principal) async throws(AutomationError) -> PreparedTask
    /// - Parameter message: as for `POST /api/v1/agents/{agent}/conversations/{key}/messages`.
    func prepare(_ message: JSONValue, to name: ConversationName, for principal: Principal)
        async throws(AutomationError) -> SubmitTask
    /// Throws `notFound` if the task does not exist.
    func task(_ id: String) async throws(AutomationError) -> (task: StoredTask, findings: TaskFindings)
    /// How these tasks have ended, as far as PostgreSQL knows.
    func evidence(on ids: [String]) async throws(AutomationError) -> [TaskEvidence]
}

public struct PreparedTask: Sendable {
    public var submission: SubmitTask
    /// Whether the task downloads a repository or a file.
    public var downloads: Bool

    public init(_ submission: SubmitTask, downloads: Bool) {
        (self.submission, self.downloads) = (submission, downloads)
    }
}

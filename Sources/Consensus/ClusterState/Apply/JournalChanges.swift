/// What one log entry did to the journals of tasks. It is for metrics and traces, and is no part of the state.
public struct JournalChanges: Sendable {
    public internal(set) var endedAttempts: [EndedAttempt] = []
    /// The rows that were removed before PostgreSQL had them.
    public internal(set) var droppedRows = 0
}

/// A lease of a worker that has ended.
public struct EndedAttempt: Sendable {
    public let task: TaskKey
    public let spec: TaskSpec
    /// The job while it still had the lease.
    public let job: JobRecord
    public let outcome: NoteCode
    public let endedWall: UInt64
    /// The incarnation of the task's conversation.
    public let conversation: UInt64?
}

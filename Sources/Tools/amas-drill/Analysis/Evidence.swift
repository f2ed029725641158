/// All that the gates judge. What is nil or empty could not be looked at; the journal then has an error that says why.
struct Evidence {
    var operations: [Operation] = []
    var stored: [StoredTask]?
    /// The state's hash at one and the same log index, by node.
    var hashes: [String: String] = [:]
    var events: SeenEvents?
    /// Those of the nodes' logs that are critical, or that no logger wrote.
    var logLines: [String] = []
    var journal: [Journal.Entry] = []
    /// The nodes' wall clocks cannot be compared.
    var clocksJumped = false
    var chats: [WaitingAgents.Chat] = []
}

/// What PostgreSQL holds of one of a drill's tasks, each of which has a single step.
struct StoredTask: Decodable {
    var taskId: String
    /// One for each idempotency key.
    var title: String
    var status: String
    /// Its terminal events.
    var endings: Int
    /// The attempts at its step whose result was committed.
    var results: Int
    /// How much longer the committed result was worked on than its attempt had existed.
    var headStartSeconds: Double
}

/// What a WebSocket client heard over all its connections.
struct SeenEvents {
    /// How often it heard of each task's creation.
    var creations: [String: Int] = [:]
    /// When a node last said that it could not replay everything, as the contract allows after a snapshot.
    var lastReset: Double?

    /// The tasks that it should have heard of, and did not: all that were first asked for after the last reset.
    func missing(of operations: [Operation]) -> Set<String> {
        let excused = Set(operations.filter { $0.sent < lastReset ?? 0 }.map(\.key))
        let expected = operations.filter { $0.isAcknowledged && !excused.contains($0.key) }
        return Set(expected.compactMap(\.task)).subtracting(creations.keys)
    }
}

/// The requests that go through the balancer during a drill. Those that are neither tasks nor chats create, cancel and read
/// tasks that never run: their history goes to the linearizability checker.
struct Workload: Sendable {
    /// Requests a second, whatever the cluster answers.
    var rate = 50
    /// The share that submits a task which is executed.
    var taskPercent = 20
    /// The share that asks a model.
    var chatPercent = 0
    /// A request that has no answer so long after it was due has failed.
    var timeoutSeconds: Int64 = 5
    /// The number of chats that wait for messages meanwhile.
    var waitingAgents = 0
}

extension Workload {
    init(_ fields: Fields) throws {
        self.init()
        rate = try fields.number("rate", 5...5_000, default: rate)
        taskPercent = try fields.number("task_percent", 0...100, default: taskPercent)
        chatPercent = try fields.number("chat_percent", 0...min(50, 100 - taskPercent), default: chatPercent)
        timeoutSeconds = try fields.number("timeout_seconds", 1...120, default: timeoutSeconds)
        waitingAgents = try fields.number("waiting_agents", 0...1_000, default: waitingAgents)
    }
}

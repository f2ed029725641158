public import JSON

/// The program that becomes a process for tools: it calls `ToolWorker.serve`.
public struct WorkerProgram: Sendable {
    public var path: String
    public var arguments: [String]
    /// As `NAME=value`. Nothing of the node's own goes along.
    public var environment: [String]
    /// What the program makes its tools from. Never a secret of the node's.
    public var settings: JSONValue

    public init(path: String, arguments: [String], environment: [String], settings: JSONValue) {
        self.path = path
        self.arguments = arguments
        self.environment = environment
        self.settings = settings
    }
}

/// What tools may take of a node.
public struct WorkerLimits: Sendable {
    /// Processes at a time; further runs wait.
    public var processes = 8
    /// Runs that wait for one; a further one is refused with `AgentError.overloaded`.
    public var queue = 1_024
    /// For one tool.
    public var toolTime = Duration.seconds(300)
    public var processorSeconds: UInt32 = 120
    /// The memory limit for one process.
    public var memoryBytes: UInt = 1 << 30
    /// A process that is told to stop has so long, then it is killed.
    public var patience = Duration.seconds(1)
    /// A process that has had nothing to do for so long ends.
    public var idleTime = Duration.seconds(30)
    /// Then another process takes its place: one that is never idle would keep for ever what its largest run has taken.
    public var runsPerProcess = 10_000

    public init() {}
}

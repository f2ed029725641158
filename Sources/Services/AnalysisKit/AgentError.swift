/// Everything that can keep an agent or a tool from its answer, one case for each thing a caller can act on.
public enum AgentError: Error, Sendable, Equatable, Codable {
    /// The input breaks the agent's declaration; each field is named. To a client: 422.
    case invalidInput([FieldError])
    /// A path leaves the configured workspace roots, directly or through a symbolic link. To a client: 422.
    case outsideWorkspace(path: String)
    /// A path inside the workspace names nothing. To a client: 422.
    case targetNotFound(path: String)
    /// The operating system refused a path that exists. `reason` is its message.
    case unreadable(path: String, reason: String)
    /// The outbound policy does not let a tool ask this URL or host.
    case refusedTarget(String, reason: String)
    /// A URL or host gave no answer, or none that could be read. `mayPass`: it may do so later.
    case unreachable(String, reason: String, mayPass: Bool = false)
    /// The configuration names a workspace root that is no readable folder. The node cannot start with it.
    case badRoot(path: String, reason: String)
    /// The awaiting task was cancelled; nothing is left running.
    case cancelled
    /// The run's deadline passed; nothing is left running.
    case deadlineExceeded
    /// The queue of the tool threads is full: try again later, here or on another node.
    case overloaded
    /// The tool threads were shut down: the node is stopping.
    case shutDown
    /// A child process did not start, failed, or took longer than its limit.
    case childProcess(program: String, reason: String)
    /// An earlier attempt may have done something that must not happen twice: a person has to decide.
    case uncertain(effect: String)
    /// The store of uploads and findings cannot be read now.
    case storeUnavailable(reason: String)
    /// This node cannot write fetched input to its disk.
    case scratchUnusable(reason: String)
    /// An action of the step has not been delivered yet.
    case pending(reason: String)
    /// The step has requested an approval, and runs again once a user has granted it.
    case needsApproval(subject: String)
    /// A model or an MCP server that the agent cannot work without is missing or failed.
    case unavailable(reason: String, mayPass: Bool)
}

extension AgentError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalidInput(let fields): fields.map { "\($0.field): \($0.message)" }.joined(separator: "; ")
        case .outsideWorkspace(let path): "'\(path)' is outside the workspace"
        case .targetNotFound(let path): "'\(path)' does not exist in the workspace"
        case .unreadable(let path, let reason): "'\(path)' cannot be read: \(reason)"
        case .refusedTarget(let place, let reason): "'\(place)' may not be asked: \(reason)"
        case .unreachable(let place, let reason, _): "'\(place)' cannot be reached: \(reason)"
        case .badRoot(let path, let reason): "workspace root '\(path)' cannot be used: \(reason)"
        case .pending(let reason), .unavailable(let reason, _): reason
        case .needsApproval(let subject): "waiting for approval: \(subject)"
        case .cancelled: "cancelled"
        case .deadlineExceeded: "the deadline was exceeded"
        case .overloaded: "the tool thread queue is full"
        case .shutDown: "the tool threads are shut down"
        case .childProcess(let program, let reason): "\(program): \(reason)"
        case .uncertain(let effect): "the outcome of this side effect is unknown: \(effect)"
        case .storeUnavailable(let reason): "the file store is unavailable: \(reason)"
        case .scratchUnusable(let reason): "cannot write to inputs.scratch_directory: \(reason)"
        }
    }

    /// True where the same run may go better a little later.
    public var mayPass: Bool {
        switch self {
        case .unreachable(_, _, let mayPass), .unavailable(_, let mayPass): mayPass
        case .overloaded, .storeUnavailable, .scratchUnusable: true
        default: false
        }
    }

    /// True where nobody waits for the run's result any more.
    public var endsWork: Bool {
        switch self {
        case .cancelled, .deadlineExceeded, .shutDown, .uncertain, .needsApproval: true
        default: false
        }
    }

    /// True where no tool of the same run could do better: the run ends instead of going on to the next tool.
    public var endsRun: Bool {
        switch self {
        case .invalidInput, .outsideWorkspace, .targetNotFound, .cancelled, .deadlineExceeded, .shutDown, .uncertain,
            .pending, .needsApproval, .unavailable:
            true
        case .unreadable, .refusedTarget, .unreachable, .badRoot, .overloaded, .childProcess, .storeUnavailable,
            .scratchUnusable:
            false
        }
    }
}

/// One field of an input that was refused, named as the client wrote it: `target`, `parameters.code`.
public struct FieldError: Sendable, Hashable, Codable {
    public var field: String
    public var message: String

    public init(field: String, message: String) {
        self.field = field
        self.message = message
    }
}

import Raft

/// The typed view of the fields that the schema keeps as numbers. A record in the state always has them valid: apply
/// writes nothing else and a snapshot that says otherwise is refused.
extension TaskRecord {
    public internal(set) var status: TaskStatus {
        get { Self.valid(TaskStatus(rawValue: UInt8(truncatingIfNeeded: statusCode.rawValue))) }
        set { statusCode = Self.valid(TaskStatusCode(rawValue: Int(newValue.rawValue))) }
    }

    public var lastRevision: Revision { Revision(rawValue: revision) }

    /// It may be assigned to a node.
    var isRunnable: Bool { isReady && awaitedPermit.isEmpty }
    /// It waits for others at most.
    var isReady: Bool {
        status == .pending && !held && unmet.isEmpty && resumeAt == 0 && routeCode != .withWorkers && !hasRestore
            && revocation.isEmpty && !awaitsTurn
    }

    /// It was resumed, and waits for its checkpoints to come back from PostgreSQL.
    public var isRestoring: Bool { hasRestore && status == .pending }

    /// It occupies a slot on a node. A task that only workers execute does not.
    var isOnNode: Bool { status.isOnNode && routeCode != .withWorkers }

    var hasValidNode: Bool {
        switch routeCode {
        case .node: status.isOnNode == (nodeID != 0)
        case .toWorkers: status == .pending && nodeID == 0
        case .withWorkers: (status == .pending || status == .executing || status == .cancelling) && nodeID == 0
        case .UNRECOGNIZED: false
        }
    }
    var isProjected: Bool { persistedRevision >= revision }
    /// Terminal, and PostgreSQL has it: kept only for its grace.
    var isRetained: Bool { status.isTerminal && isProjected }
    /// Its rows are rarely read, so they are kept compressed. A parent's are read whenever a child calls a model.
    var isDormant: Bool { isRetained || isSuspended && isProjected && children == 0 }

    var boot: SessionKey { SessionKey(node: NodeID(nodeID), boot: BootID(bootID)) }

    private static func valid<Value>(_ value: Value?) -> Value {
        guard let value else { preconditionFailure("records in the state have known statuses") }
        return value
    }
}

extension TaskEvidence {
    /// Nil for what is no status.
    public var status: TaskStatus? {
        get { UInt8(exactly: statusCode.rawValue).flatMap { TaskStatus(rawValue: $0) } }
        set { statusCode = newValue.flatMap { TaskStatusCode(rawValue: Int($0.rawValue)) } ?? .unspecified }
    }
}

extension TaskRecord {
    /// Attempts of this run that count against the most it may have.
    var usedAttempts: UInt32 {
        let (begun, spared) = (attempt - runAttempt + 1, UInt64(interruptions) + UInt64(sparedAttempts))
        return UInt64(begun) > spared ? begun - UInt32(spared) : 0
    }

    /// What a person has said about a step; nil while its turn has not come.
    public func approval(ofStep ordinal: UInt32) -> ApprovalRecord? { approvals.first { $0.step == ordinal } }
}

extension StepRecord {
    public internal(set) var status: StepStatus {
        get {
            guard let status = StepStatus(rawValue: UInt8(truncatingIfNeeded: statusCode.rawValue)) else {
                preconditionFailure("records in the state have known statuses")
            }
            return status
        }
        set {
            guard let code = StepStatusCode(rawValue: Int(newValue.rawValue)) else {
                preconditionFailure("the schema has every status")
            }
            statusCode = code
        }
    }
}

extension NodeRecord {
    public internal(set) var status: NodeStatus {
        get {
            guard let status = NodeStatus(rawValue: UInt8(truncatingIfNeeded: statusCode.rawValue)) else {
                preconditionFailure("records in the state have known statuses")
            }
            return status
        }
        set {
            guard let code = NodeStatusCode(rawValue: Int(newValue.rawValue)) else {
                preconditionFailure("the schema has every status")
            }
            statusCode = code
        }
    }
}

extension EventRecord {
    public internal(set) var kind: EventKind {
        get {
            guard let kind = EventKind(rawValue: UInt8(truncatingIfNeeded: kindCode.rawValue)) else {
                preconditionFailure("records in the state have known kinds")
            }
            return kind
        }
        set {
            guard let code = EventKindCode(rawValue: Int(newValue.rawValue)) else {
                preconditionFailure("the schema has every kind")
            }
            kindCode = code
        }
    }
}

extension Failure {
    public init(_ reason: FailureReason, message: String = "", subject: String = "") {
        self.init()
        guard let code = FailureReasonCode(rawValue: Int(reason.rawValue)) else {
            preconditionFailure("the schema has every reason")
        }
        reasonCode = code
        self.message = message
        self.subject = subject
    }

    /// Nil where no reason was given.
    public var reason: FailureReason? { FailureReason(rawValue: UInt8(truncatingIfNeeded: reasonCode.rawValue)) }
}

import SwiftProtobuf

/// The turns that tasks send. A report goes from a descendant of a turn to that turn's conversation; a sent turn goes to
/// any conversation of the sender's owner. Each is a detached child of its sender, so the grant, the budgets and the depth
/// limit of children bound a chain of them.
extension ClusterState {
    /// The name of a conversation that a task may use: its owner is that of the task's conversation, or else of its
    /// customer, or else the task's creator.
    public func conversationName(agent: String, key: String, for task: TaskView) -> ConversationName {
        var name = conversationAddress(of: task.key, task.record)?.name ?? ConversationName()
        if name.agent.isEmpty {
            name.user = task.spec.hasCustomer ? task.spec.customer.user : task.spec.createdBy
            name.team = task.spec.customer.team
        }
        name.agent = agent
        name.key = key
        return name
    }

    /// Whether this is the conversation of the task or of the turn that it descends from.
    public func isConversation(_ name: ConversationName, of task: TaskView) -> Bool {
        conversationAddress(of: task.key, task.record).map { Bytes.equal($0.name.digest, name.digest) } ?? false
    }

    /// Gives a child its customer, its conversation, and the ancestors whose erasure deletes it.
    func inheritOwnership(
        in spec: inout TaskSpec, target: TurnTargetCode, from key: TaskKey, _ record: TaskRecord, _ parent: TaskSpec
    ) {
        spec.clearCustomer()
        spec.lineage.clearConversation()
        spec.lineage.clearOwners()
        if parent.hasCustomer, target != .shared { spec.customer = parent.customer }
        guard target == .origin else {
            spec.lineage.owners = 0
            return
        }
        if record.lineage.hasOwners { spec.lineage.owners = record.lineage.owners + 1 }
        if let address = conversationAddress(of: key, record) { spec.lineage.conversation = address }
    }

    /// Nil also for a child that is no turn.
    func turnRejection(of command: ChildSpawned, _ spec: TaskSpec, from key: TaskKey, _ sender: TaskSpec) -> Rejection?
    {
        let request = command.turn
        guard command.targetCode != .origin else {
            return command.hasTurn || spec.isTurn ? rejection(ofReport: request, spec, from: sender) : nil
        }
        guard TurnTargetCode.allCases.contains(command.targetCode), spec.lineage.attached == 0,
            request.ifBusyCode == .queue, let task = task(key),
            Bytes.equal(
                request.name.digest,
                conversationName(agent: request.name.agent, key: request.name.key, for: task).digest)
        else { return .invalid(field: "turn") }
        return rejection(of: request, spec)
    }

    /// Whether an unfinished descendant would be deleted with the task.
    public func ownsUnfinishedTasks(_ key: TaskKey) -> Bool {
        firstOwnedTask(of: key, in: indexes.waits.descendants) != nil
    }

    func firstOwnedTask(of key: TaskKey, in descendants: OrderedSet<WaitIndex.Entry<TaskKey>>) -> TaskKey? {
        descendants.tasks(under: key).first { descendant in
            guard let record = tables.tasks[descendant], record.lineage.hasOwners else { return true }
            return record.ancestors(of: descendant).prefix(Int(record.lineage.owners)).contains(key)
        }
    }

    /// The conversation to which the children of a task can report.
    private func conversationAddress(of key: TaskKey, _ record: TaskRecord) -> ConversationAddress? {
        if let conversation = turn(of: key)?.conversation { return ConversationAddress(conversation) }
        return record.lineage.hasConversation ? record.lineage.conversation : nil
    }

    private func rejection(ofReport request: TurnRequest, _ spec: TaskSpec, from sender: TaskSpec) -> Rejection? {
        let address = spec.lineage.conversation
        guard spec.lineage.hasConversation, !sender.isTurn, spec.lineage.attached == 0, request.ifBusyCode == .queue,
            Bytes.equal(request.name.digest, address.name.digest)
        else { return .invalid(field: "turn") }
        guard !hasConversationEnded(named: address.name, tenant: entry.tenant, incarnation: address.incarnation) else {
            return .conversation(.unknown)
        }
        return rejection(of: request, spec)
    }
}

extension Lineage {
    /// Whether an agent has sent the task to a conversation of its choice. It then outlives its sender.
    public var isSent: Bool { hasOwners && owners == 0 }
}

extension ConversationAddress {
    fileprivate init(_ conversation: ConversationRecord) {
        self.init()
        agent = conversation.name.agent
        key = conversation.name.key
        user = conversation.name.user
        team = conversation.name.team
        incarnation = conversation.incarnation
    }

    public var name: ConversationName {
        var name = ConversationName()
        name.agent = agent
        name.key = key
        name.user = user
        name.team = team
        return name
    }
}

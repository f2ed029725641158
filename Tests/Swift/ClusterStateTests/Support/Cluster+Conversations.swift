import ClusterState
import SwiftProtobuf
import Testing

extension ConversationName {
    static func chat(_ key: String = "k", user: String = "alice") -> ConversationName {
        var name = ConversationName()
        name.agent = "chat"
        name.key = key
        name.user = user
        return name
    }
}

extension Cluster {
    static func withConversations(
        settings: Settings = Settings(), limits: Limits = .version1, idleSeconds: UInt32 = 0, graceSeconds: UInt32 = 0,
        version: UInt32 = ClusterState.conversationsSince
    ) throws -> Cluster {
        var cluster = try Cluster(nodes: 2, settings: settings, limits: limits, version: version)
        guard case .agentDefined(var command) = Command.OneOf_Body.defining("chat", queue: "q0") else {
            preconditionFailure("it defines an agent")
        }
        command.spec.isConversation = true
        command.spec.idleSeconds = idleSeconds
        command.spec.cancelGraceSeconds = graceSeconds
        try cluster.request(.agentDefined(command))
        return cluster
    }

    /// Upgrades both nodes, and activates the newest version.
    mutating func raiseVersion() throws {
        let version = ClusterState.supportedMachineVersion
        for node: UInt64 in 1...2 { try join(node, version: version) }
        #expect(try propose(.setMachineVersion(.with { $0.version = version })).rejection == nil)
    }

    func conversation(_ name: ConversationName = .chat()) -> ConversationRecord? {
        state.conversation(named: name, tenant: "default")
    }

    @discardableResult
    mutating func sendTurn(
        _ id: String, to name: ConversationName = .chat(), _ change: (inout SubmitTask) -> Void = { _ in }
    ) throws -> Applied {
        var command = SubmitTask()
        command.taskID = id
        command.spec = .simple
        command.spec.isTurn = true
        command.spec.steps[0].agent = name.agent
        command.spec.steps[0].queue = "q0"
        command.turn.name = name
        command.turn.message = Payload(bytes: "message of \(id)".utf8)
        change(&command)
        return try request(.submitTask(command))
    }

    mutating func claimTurn() throws -> StepHolder? {
        try claim("q0") { claim in
            claim.isProtocolTwo = true
            claim.supportsConversations = true
        }
    }

    mutating func leaseTurn() throws -> StepHolder {
        let holder = try claimTurn()
        return try #require(holder)
    }

    /// The last item also becomes the state.
    @discardableResult
    mutating func commitTurn(_ holder: StepHolder, items: [String], replacing: Bool = false) throws -> Applied {
        var command = JobReported()
        command.leaseSha256 = holder.leaseSha256
        command.report.taskID = holder.taskID
        command.report.outcomeCode = .completed
        command.conversation.items = items.map { Payload(bytes: $0.utf8) }
        command.conversation.replacesHistory = replacing
        if let last = command.conversation.items.last { command.conversation.state = last }
        return try request(.jobReported(command))
    }

    @discardableResult
    mutating func deleteConversation(_ name: ConversationName = .chat()) throws -> Applied {
        var command = ConversationDeleted()
        command.name = name
        command.requestedBy = name.user
        return try request(.conversationDeleted(command))
    }
}

import SwiftProtobuf

/// A report is a message from a descendant of a turn to that turn's conversation. Its turn is a detached child of the
/// sender, so the grant, the budgets and the depth limit of children bound a chain of reports.
extension ClusterState {
    /// The conversation to which the children of a task can report.
    func conversationAddress(of key: TaskKey, _ record: TaskRecord) -> ConversationAddress? {
        if let conversation = turn(of: key)?.conversation { return ConversationAddress(conversation) }
        return record.lineage.hasConversation ? record.lineage.conversation : nil
    }

    func rejection(ofReport request: TurnRequest, _ spec: TaskSpec, from sender: TaskSpec) -> Rejection? {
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

import SwiftProtobuf

/// A conversation keeps its first customer, and its turns inherit it.
extension ClusterState {
    /// Why apply would reject this submission because of its customer.
    public func customerRefusal(of command: SubmitTask, tenant: String) -> ConversationRefusal? {
        if command.spec.hasCustomer, isErasing(command.spec.customer, tenant: tenant) { return .customerErasing }
        guard command.hasTurn,
            case .conversation(let refusal) = customerRejection(ofTurn: command.spec, in: command.turn.name, tenant)
        else { return nil }
        return refusal
    }

    /// A placeholder does not know its customer yet, so its load checks the turns.
    func customerRejection(ofTurn spec: TaskSpec, in name: ConversationName, _ tenant: String) -> Rejection? {
        guard !spec.hasCustomer || spec.customer.hasOwner(of: Customer("", of: name)) else {
            return .invalid(field: "customer")
        }
        guard let known = conversation(named: name, tenant: tenant), !known.isPlaceholder else { return nil }
        guard spec.fits(customer: known.customer) else { return .conversation(.otherCustomer) }
        let isErased = known.ownedCustomer.map { isErasing($0, tenant: tenant) } ?? false
        return isErased ? .conversation(.customerErasing) : nil
    }

    /// Gives a conversation without a customer that of its turn, and otherwise gives the turn that of the conversation.
    mutating func shareCustomer(between task: TaskKey, and conversation: inout ConversationRecord) {
        guard supportsChats, var record = tables.tasks[task] else { return }
        var spec = spec(of: task)
        guard let customer = conversation.ownedCustomer else {
            conversation.customer = spec.customer.label
            return
        }
        guard !spec.hasCustomer else { return }
        spec.customer = customer
        putSpec(spec, at: task, of: &record)
        touch(&record)
        putTask(record, at: task)
    }
}

extension TaskSpec {
    /// Whether it may be a turn of an existing conversation with this label. A model may have chosen the key of a turn
    /// that an agent sends, so such a turn neither takes a label nor gives one.
    func fits(customer label: String) -> Bool {
        Bytes.equal(customer.label, label) || !lineage.isSent && (label.isEmpty || !hasCustomer)
    }
}

import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

// What version 14 adds to the conversations of the workload: steering, repair, sent turns and a customer's erasure.
extension Process {
    /// One of the conversations has a customer.
    func customer(of name: ConversationName) -> Customer? {
        machine.supportsChats && name.key == TurnOrder.keyWithCustomer ? Customer("42", of: name) : nil
    }

    /// A turn mostly takes the messages that are offered to it.
    func taking(by task: TaskKey, lease: Data) -> CheckpointSaved? {
        let offered = machine.steeringTurns(of: task).filter(\.takenBy.isEmpty).map(\.taskID)
        guard let first = offered.first, world.random.workload.chance(perMille: 800) else { return nil }
        var command = CheckpointSaved()
        command.holder.taskID = task.id
        command.holder.leaseSha256 = lease
        command.name = "messages from \(first)"
        command.value = Payload(bytes: "[]".utf8)
        command.takenMessages = offered
        return command
    }

    /// The next step of an erasure, an owner's change, or the retry of the last turn.
    func repairCommand(for name: ConversationName, known: ConversationRecord?) -> Command.OneOf_Body {
        guard machine.hasDigestKey else {
            return .digestKeyCreated(.with { $0.key = Data(repeating: 7, count: ClusterState.digestKeyBytes) })
        }
        if let erasure = machine.runningErasures(tenant: Self.tenant).first { return continuing(erasure) }
        if let customer = customer(of: name), world.random.workload.chance(perMille: 300) {
            var command = CustomerErasureStarted()
            command.customer = customer
            command.requestedBy = name.user
            return .customerErasureStarted(command)
        }
        if let known, let last = machine.turn(known.lastTurn, of: known),
            last.status == .failed || last.status == .cancelled
        {
            var command = message(to: name, isBusy: false)
            command.turn.retries = last.taskID
            command.turn.sender = name.user
            command.turn.messageKey = last.retryKey
            return .submitTask(command)
        }
        var command = ConversationChanged()
        command.name = name
        command.observedRevision = known?.revision ?? 0
        command.change.state = Payload(bytes: "set by \(id) at \(world.now)".utf8)
        return .conversationChanged(command)
    }

    private func continuing(_ erasure: CustomerErasure) -> Command.OneOf_Body {
        let conversations = machine.conversations(of: erasure.customer, tenant: Self.tenant)
        if let conversation = conversations.first(where: { !$0.hasErasure }) {
            var command = ConversationDeleted()
            command.name = conversation.name
            command.requestedBy = erasure.actor
            command.customer = erasure.customer.label
            return .conversationDeleted(command)
        }
        var command = CustomerErasureReported()
        command.customer = erasure.customer
        command.startedRevision = erasure.startedRevision
        command.isFinished = true
        return .customerErasureReported(command)
    }
}

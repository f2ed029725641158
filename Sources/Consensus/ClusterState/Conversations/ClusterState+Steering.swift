import SwiftProtobuf

/// A steering message is a queued turn that the running turn may take. It completes with its taker, and otherwise runs
/// as an ordinary turn, so exactly one turn commits it.
extension ClusterState {
    /// The queued turns that are offered to a task or taken by it, the oldest first.
    public func steeringTurns(of key: TaskKey) -> [TurnRecord] {
        guard supportsChats, let conversation = turn(of: key)?.conversation else { return [] }
        return conversation.queuedTurns.compactMap { turn($0, of: conversation) }
            .filter { Bytes.equal($0.offeredTo, key.id) }
    }

    /// Leaves the message an ordinary turn unless the running turn may see it.
    func offer(_ message: inout TurnRecord, in conversation: ConversationRecord) {
        guard !awaitsLoad(conversation), let running = turn(conversation.runningTurn, of: conversation),
            let key = running.task, tables.tasks[key]?.status != .cancelling, running.isPublic == message.isPublic,
            running.isFromToken || !message.isFromToken, message.files.isEmpty
        else { return }
        message.offeredTo = key.id
    }

    /// Whether each of these tasks is a message that is offered to the taker and not yet taken.
    func mayTake(messages ids: [String], by key: TaskKey) -> Bool {
        let offered = steeringTurns(of: key).filter(\.takenBy.isEmpty).map(\.taskID)
        return Set(ids).count == ids.count && ids.allSatisfy { id in offered.contains { Bytes.equal($0, id) } }
    }

    mutating func take(messages ids: [String], by key: TaskKey) {
        guard var conversation = turn(of: key)?.conversation else { return }
        for var message in steeringTurns(of: key) where ids.contains(where: { Bytes.equal($0, message.taskID) }) {
            message.takenBy = key.id
            putTurn(message, of: &conversation)
        }
        putConversation(conversation)
    }

    /// Call it in the entry in which the taker has completed.
    mutating func completeMessages(takenBy key: TaskKey) {
        for message in steeringTurns(of: key) where !message.takenBy.isEmpty {
            guard let task = message.task, var record = tables.tasks[task] else { continue }
            record.takenBy = key.id
            terminate(&record, at: task, as: .completed)
        }
    }

    /// Makes the messages of a turn that has ended without a commit ordinary turns. Those that have ended meanwhile can
    /// be retried from now on. The state still has them, because it keeps all turns after an open one.
    mutating func releaseMessages(of taker: TurnRecord, in conversation: inout ConversationRecord) {
        guard supportsChats else { return }
        let messages = residentTurns(of: conversation, from: UInt64(taker.number) + 1).filter {
            Bytes.equal($0.offeredTo, taker.taskID) || Bytes.equal($0.takenBy, taker.taskID)
        }
        for var message in messages {
            if message.status == nil { message.offeredTo = "" }
            message.takenBy = ""
            putTurn(message, of: &conversation)
        }
    }

    /// A user who stops a turn does not want the messages that were meant for it to run. They keep the name of that
    /// turn, so that its retry sends them again.
    mutating func cancelMessages(of key: TaskKey, by actor: String) {
        for task in steeringTurns(of: key).compactMap(\.task) {
            guard var record = tables.tasks[task] else { continue }
            record.cancelledBy = actor
            record.cancelReason = "the turn that it was to steer was cancelled"
            cancel(&record, at: task)
            guard case (var conversation, var message)? = turn(of: task) else { continue }
            message.offeredTo = key.id
            putTurn(message, of: &conversation)
            putConversation(conversation)
        }
    }
}

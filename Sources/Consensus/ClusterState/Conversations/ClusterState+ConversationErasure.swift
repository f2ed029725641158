import Raft
import SwiftProtobuf

/// Deletes conversations with the tasks of their turns and those tasks' descendants. An empty actor stands for expiry.
extension ClusterState {
    private enum ErasureResult {
        case done
        /// An unfinished task or the backlog of deletions is in the way.
        case blocked
        /// The next entry continues.
        case interrupted
    }

    mutating func apply(_ command: ConversationDeleted) -> Outcome {
        let actor = command.requestedBy
        guard actor.utf8.count <= limits.principalBytes else { return .rejected(.invalid(field: "requested_by")) }
        if let conversation = conversation(named: command.name, tenant: entry.tenant) {
            guard
                command.customer.isEmpty || conversation.isPlaceholder
                    || Bytes.equal(command.customer, conversation.customer)
            else { return .rejected(.stale) }
            beginErasure(of: conversation, by: actor)
        } else if mayBeArchived(command.name, tenant: entry.tenant) {
            endConversation(named: command.name, tenant: entry.tenant, before: currentRevision.rawValue, by: actor)
        } else {
            return .rejected(.conversation(.unknown))
        }
        return .done(count: 1)
    }

    mutating func apply(_ command: TasksErased) -> Outcome {
        guard command.taskIds.count <= ConversationLimits.erasedTasksPerCommand,
            command.requestedBy.utf8.count <= limits.principalBytes
        else { return .rejected(.invalid(field: "task_ids")) }
        var count: UInt64 = 0
        for key in command.taskIds.compactMap({ TaskKey(tenant: entry.tenant, id: $0) }) {
            guard erase(key, by: command.requestedBy) != .interrupted else { break }
            count += 1
        }
        return .done(count: count)
    }

    /// Records that the incarnations of a name below this one are gone. Every deletion and expiry calls it.
    mutating func endConversation(
        named name: ConversationName, tenant: String, before incarnation: UInt64, by actor: String
    ) {
        endTokens(of: name, tenant: tenant)
        noteErasure()
        var tombstone = ConversationTombstone()
        tombstone.incarnation = incarnation
        tombstone.isDeleted = true
        tombstone.deletedBy = actor
        setTombstone(tombstone, of: ConversationDigest(name, tenant: tenant))
        boundConversationTombstones()
    }

    /// Whether an incarnation is known to be deleted or to have expired.
    func hasConversationEnded(named name: ConversationName, tenant: String, incarnation: UInt64) -> Bool {
        if let known = conversation(named: name, tenant: tenant), !known.isPlaceholder {
            return known.incarnation != incarnation
        }
        let tombstone = tables.conversationTombstones[ConversationDigest(name, tenant: tenant)]
        return tombstone.map { $0.incarnation > incarnation } ?? !mayBeArchived(name, tenant: tenant)
    }

    /// The revision that has last deleted this name. It is 0 if the state knows of no deletion.
    public func deletionRevision(of digest: ConversationDigest) -> UInt64 {
        tables.conversationTombstones[digest].flatMap { $0.isDeleted ? $0.incarnation : nil } ?? 0
    }

    /// The deletions of conversations that PostgreSQL lacks. Without PostgreSQL, these are all that the state knows.
    public var unsavedConversationDeletions: [(digest: ConversationDigest, revision: UInt64)] {
        indexes.conversations.archive.unsavedEnds.entries.map { ($0.subject, $0.rank) }
    }

    /// The revision of the newest of `unsavedConversationDeletions`, or 0.
    public var lastUnsavedConversationDeletion: UInt64 {
        indexes.conversations.archive.unsavedEnds.entries.members.last?.key.rank ?? 0
    }

    /// Whether a descendant of one of its turns may still report. It does not expire then.
    func hasUnfinishedDescendants(_ conversation: ConversationRecord) -> Bool {
        indexes.waits.conversationDescendants.tasks(under: conversation.incarnation).contains { _ in true }
    }

    /// Frees the name, drops the state and fences the running turn.
    mutating func beginErasure(of conversation: ConversationRecord, by actor: String) {
        var conversation = conversation
        endConversation(
            named: conversation.name, tenant: conversation.tenant, before: currentRevision.rawValue, by: actor)
        conversation.erasure.requestedBy = actor
        conversation.erasure.nextTurn = 1
        conversation.clearState()
        conversation.clearHistory()
        putConversation(conversation)
        if let running = turn(conversation.runningTurn, of: conversation)?.task { abortErased(running, by: actor) }
    }

    /// Deletes the task of one turn. A task that cannot be deleted yet is left for the next pass.
    mutating func eraseNextTurn(of conversation: ConversationRecord) {
        guard conversation.rowBytes > 0 else {
            noteErasure()
            return removeConversation(conversation.incarnation)
        }
        var conversation = conversation
        if let turn = firstTurn(of: conversation, from: conversation.erasure.nextTurn), let key = turn.task {
            guard erase(key, by: conversation.erasure.requestedBy) == .blocked else { return }
            conversation = indexedConversation(conversation.incarnation)
            conversation.erasure.nextTurn = UInt64(turn.number) + 1
        } else {
            conversation.erasure.nextTurn = 1
            conversation.erasure.resumeAt =
                position.now.adding(milliseconds: ConversationLimits.erasureRetryMilliseconds).microseconds
        }
        putConversation(conversation)
    }

    /// Deletes a task after its descendants in the state. PostgreSQL finds the others when it applies these deletions.
    private mutating func erase(_ key: TaskKey, by actor: String) -> ErasureResult {
        let weight = max(1, limits.forgottenRowsPerEntry / limits.movesPerEntry)
        while let open = firstUnfinishedTask(under: key) {
            // An expiry lets a descendant finish that was resumed since.
            guard !actor.isEmpty || turn(of: open)?.conversation.hasErasure == true else { return .blocked }
            guard takeRowRemoval(weight: weight) else { return .interrupted }
            abortErased(open, by: actor)
        }
        while true {
            let next = firstOwnedTask(of: key, in: indexes.waits.finishedDescendants) ?? key
            if next == key, deletion(key)?.isErasure == true { return .done }
            guard takeRowRemoval(weight: weight) else { return .interrupted }
            guard unfinishedDependent(of: next) == nil, !ownsUnfinishedTasks(next), makeRoomForDeletion() else {
                return .blocked
            }
            delete(next, by: actor, isErasure: true)
        }
    }

    /// The task itself, or else one of its descendants.
    private func firstUnfinishedTask(under key: TaskKey) -> TaskKey? {
        if tables.tasks[key]?.status.isTerminal == false { return key }
        return firstOwnedTask(of: key, in: indexes.waits.descendants)
    }

    /// Cancels a task without a grace period, because its conversation or its turn is gone.
    mutating func abortErased(_ key: TaskKey, by actor: String, reason: String = "the conversation was deleted") {
        guard var record = tables.tasks[key], !record.status.isTerminal else { return }
        record.cancelledBy = actor
        record.cancelReason = reason
        cancelDescendants(of: key)
        if record.isOnNode { announceRelease(of: key, record) }
        terminate(&record, at: key, as: .cancelled)
    }

    public var lastDeletionRevision: UInt64 { indexes.deletions.members.last?.key.revision ?? 0 }

    /// The tasks that erasures have deleted after a revision, and the archive version that each had.
    public func erasedTasks(after revision: UInt64) -> [(key: TaskKey, cachedVersion: UInt64)] {
        indexes.deletions.from(OutboxKey(revision: revision + 1, task: TaskKey(beforeTasksOf: ""))).compactMap {
            place in
            guard let record = deletion(place.task), record.isErasure else { return nil }
            return (place.task, record.cachedVersion)
        }
    }
}

import SwiftProtobuf

@testable import ClusterState

extension Invariants {
    static func indexConversations(of tables: Tables, in indexes: inout Indexes) {
        for (_, row) in tables.conversations.rows {
            indexes.conversations.conversationChanged(from: nil, to: row.record)
            indexes.payloadsChanged(from: [], to: row.record.payloadParts)
        }
        for (digest, row) in tables.conversationTombstones.rows {
            indexes.conversations.archive.tombstoneChanged(digest, from: nil, to: row.record)
        }
        for (key, row) in tables.turns.rows {
            indexes.conversations.turnChanged(key, from: nil, to: row.record)
            indexes.payloadsChanged(from: [], to: row.record.payloadParts)
        }
        for (_, row) in tables.historyItems.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
    }

    static func conversationProblems(_ state: ClusterState) -> [String] {
        var rebuilt = Indexes()
        indexConversations(of: state.tables.wrappedValue, in: &rebuilt)
        let kept = state.indexes.conversations
        let right = rebuilt.conversations
        var problems: [String] = []
        func require(_ name: String, _ holds: Bool) { if !holds { problems.append("conversations: \(name)") } }
        require("rows", state.areConversationsConsistent)
        require("names", kept.names.elementsEqual(right.names) { $0 == $1 })
        require("turns", kept.turns.elementsEqual(right.turns) { $0 == $1 })
        require("owners", kept.ownerBytes.elementsEqual(right.ownerBytes) { $0 == $1 })
        require("activity", kept.activity.elementsEqual(right.activity))
        require("due", kept.due.elementsEqual(right.due))
        require("sums", kept.bytes == right.bytes && kept.queuedTurns == right.queuedTurns)
        let queues: [KeyPath<ConversationArchiveIndex, Ranking<UInt64>>] = [
            \.unsaved, \.loading, \.releasable, \.byMark, \.byGeneration, \.tentative,
        ]
        for queue in queues {
            require(
                "archive", kept.archive[keyPath: queue].entries.elementsEqual(right.archive[keyPath: queue].entries))
        }
        let kinds: [KeyPath<ConversationArchiveIndex, Ranking<ConversationDigest>>] = [
            \.evicted, \.lost, \.savedEnds, \.unsavedEnds,
        ]
        for kind in kinds {
            require(
                "tombstones", kept.archive[keyPath: kind].entries.elementsEqual(right.archive[keyPath: kind].entries))
        }
        let listed: Int = kinds.reduce(0) { $0 + kept.archive[keyPath: $1].entries.count }
        require("each tombstone is of one kind", listed == state.tables.conversationTombstones.count)
        for (_, row) in state.tables.conversations.rows where row.record.runningTurn != 0 {
            require("a lost one runs", state.awaitsLoad(row.record) || !state.isLost(row.record))
            require("a placeholder runs", !row.record.hasLoad || row.record.load.code != .placeholder)
        }
        for (_, row) in state.tables.conversations.rows where row.record.hasTentative && !row.record.hasErasure {
            require("a tentative load is in use", state.awaitsLoad(row.record) || state.isLost(row.record))
        }
        for (_, row) in state.tables.conversations.rows where !row.record.isPlaceholder {
            let conversation = row.record
            let found = kept.incarnations(matching: .customer(conversation.customer), tenant: conversation.tenant)
            require("search", conversation.customer.isEmpty || found.contains(conversation.incarnation))
            let running = state.turn(conversation.runningTurn, of: conversation)?.taskID
            for turn in conversation.queuedTurns.compactMap({ state.turn($0, of: conversation) }) {
                require(
                    "a message stays taken by a turn that has ended", turn.takenBy.isEmpty || turn.takenBy == running)
                let label = turn.task.flatMap { state.task($0) }?.spec.customer.label ?? ""
                require(
                    "a turn has another customer",
                    label.isEmpty || label == conversation.customer || state.awaitsLoad(conversation))
            }
        }
        for (task, _) in kept.turns {
            require("a deleted task has a message", !state.isDeleted(task))
            guard let record = state.tables.tasks[task], record.awaitsTurn else { continue }
            require("a queued turn runs", record.jobs.isEmpty && record.status == .pending)
        }
        return problems
    }
}

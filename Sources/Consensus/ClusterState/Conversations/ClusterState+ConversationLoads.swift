import Raft
import SwiftProtobuf

/// Brings conversations back from PostgreSQL, after an eviction or a restore.
extension ClusterState {
    public func awaitsLoad(_ conversation: ConversationRecord) -> Bool {
        conversation.hasLoad || conversation.generation < generation || hasOutdatedLoad(conversation)
    }

    public var loadingConversationCount: Int { indexes.conversations.archive.loading.entries.count }

    /// The records that wait for `ConversationLoaded`.
    public var conversationsToLoad: some Sequence<ConversationRecord> {
        indexes.conversations.archive.loading.entries.lazy.map { indexedConversation($0.subject) }
    }

    mutating func apply(_ command: ConversationRequested) -> Outcome {
        let known = conversation(named: command.name, tenant: entry.tenant)
        if known == nil {
            guard mayBeArchived(command.name, tenant: entry.tenant) else { return .rejected(.conversation(.unknown)) }
            guard mayConversationsGrow else { return .rejected(.conversation(.full)) }
        }
        var conversation = known ?? newConversation(command.name)
        if command.hasTurn {
            guard !awaitsLoad(conversation), conversation.revision == command.observedRevision else {
                return .rejected(.stale)
            }
            guard !conversation.hasTentative else { return .rejected(.conversation(.stateLost)) }
            guard isValid(command.turn), (1..<conversation.firstResidentTurn).contains(UInt64(command.turn.number))
            else { return .rejected(.invalid(field: "turn")) }
            putLoadedTurn(command.turn, of: &conversation)
        }
        conversation.pinnedUntil = position.now.adding(milliseconds: ConversationLimits.pinMilliseconds).microseconds
        let isLoaded = !awaitsLoad(conversation)
        if command.appliesIdlePeriod, isLoaded { applyIdlePeriod(to: &conversation) }
        putConversation(conversation)
        return .done(count: command.appliesIdlePeriod && !isLoaded ? 0 : 1)
    }

    mutating func apply(_ command: ConversationLoaded) -> Outcome {
        guard isConversationArchiveReady, command.epoch == conversationArchive.epoch,
            var waiting = tables.conversations[NumberKey(command.incarnation)], waiting.hasLoad, !waiting.hasErasure,
            waiting.load.code != .discarding, command.readThrough >= neededMark(of: waiting),
            command.archived.mark <= conversationArchive.through
        else { return .rejected(.stale) }
        guard isValid(command, for: waiting) else { return .rejected(.invalid(field: "archived")) }
        let copy = command.archived
        let isRestored = waiting.load.code == .restored
        let isNewer =
            copy.hasHead
            ? copy.head.changedRevision > waiting.changedRevision : copy.incarnation > waiting.createdRevision
        if waiting.load.code == .discarded {
            replace(waiting, with: command)
        } else if isNewer, isRestored || waiting.load.restoredTurns > 0 {
            if isRestored, copy.incarnation > waiting.incarnation {
                endConversation(named: waiting.name, tenant: waiting.tenant, before: copy.incarnation, by: "")
            }
            waiting.load.code = .discarding
            waiting.lostRevision = 0
            waiting.clearHistory()
            putConversation(waiting)
        } else if isRestored {
            keepRestored(waiting)
        } else {
            waiting.load.restoredTurns = 0
            replace(waiting, with: command)
        }
        return .done(count: 1)
    }

    /// The mark that PostgreSQL must have had, for its copy to be the last one that was written.
    private func neededMark(of waiting: ConversationRecord) -> UInt64 {
        let digest = waiting.digest
        let bucket = tables.conversationBuckets[digest.bucket(of: limits.evictionBuckets)]
        return min(conversationArchive.through, tables.conversationTombstones[digest]?.mark ?? bucket?.mark ?? 0)
    }

    private func isValid(_ command: ConversationLoaded, for waiting: ConversationRecord) -> Bool {
        let copy = command.archived
        let head = copy.head
        guard copy.incarnation <= copy.mark else { return false }
        guard copy.hasHead, !isDeleted(incarnation: copy.incarnation, of: waiting.digest) else { return true }
        let numbers: [UInt32] = head.openTurns + [head.lastStartedTurn, head.lastCommittedTurn]
        let isFree = copy.incarnation == waiting.incarnation || tables.conversations[NumberKey(copy.incarnation)] == nil
        guard copy.incarnation > 0, isFree, head.hasValidHistory, head.historyEnd < 1 << 61,
            head.state.problem(limit: ConversationLimits.stateBytes) == nil, head.openTurnCount <= UInt16.max,
            head.customer.isEmpty || Customer.isValid(label: head.customer),
            head.lastTurn <= UInt32.max - waiting.lastTurn, numbers.allSatisfy({ $0 <= head.lastTurn })
        else { return false }
        let tail: UInt64 = head.historyEnd - (head.gaps.items.last?.end ?? head.historyStart)
        return command.items.count <= min(ConversationLimits.loadedItems, Int(tail))
            && command.items.allSatisfy { $0.problem(limit: ConversationLimits.changeBytes) == nil }
            && command.turns.count <= min(ConversationLimits.unfinishedTurns, Int(head.lastTurn))
            && command.turns.enumerated().allSatisfy { isValid($1) && Int($1.number) == Int(head.lastTurn) - $0 }
    }

    private func isValid(_ turn: TurnRecord) -> Bool {
        turn.message.problem(limit: ConversationLimits.messageBytes) == nil
            && turn.context.count <= ConversationLimits.contextBytes && !turn.hasFolded && turn.packUser.isEmpty
            && turn.checkpoints.count <= ConversationLimits.checkpointsPerTurn
            && turn.checkpoints.allSatisfy { $0.value.problem(limit: ConversationLimits.checkpointBytesPerTurn) == nil }
    }

    // MARK: Replacing a placeholder

    /// Puts PostgreSQL's copy in the place of the record that waited, whose turns follow those of the copy.
    private mutating func replace(_ waiting: ConversationRecord, with command: ConversationLoaded) {
        let copy = command.archived
        let restored = waiting.openTurns.filter { $0 <= waiting.load.restoredTurns }
        let stillOpen = Set(copy.incarnation == waiting.incarnation ? copy.head.openTurns : [])
        var found = judge(copy, named: waiting.name, tenant: waiting.tenant)
        if let idle = found, !isLost(idle), stillOpen.isEmpty, idle.expiresAt != 0,
            idle.expiresAt <= waiting.load.requestedAt, !hasUnfinishedDescendants(idle)
        {
            endConversation(named: waiting.name, tenant: waiting.tenant, before: currentRevision.rawValue, by: "")
            found = nil
        }
        let hasCopy = found?.incarnation == copy.incarnation
        for number in restored where !hasCopy || !stillOpen.contains(number) { failAsLost(number, of: waiting) }
        dropRefusedTurns(of: waiting, given: found, copy)

        var old = indexedConversation(waiting.incarnation)
        old.load = waiting.load
        let turns = Array(residentTurns(of: old))
        for turn in turns { removeTurn(turn.number, of: &old) }
        if indexes.conversations.hasUnderflowed { return }
        removeConversation(old.incarnation)

        var conversation = found ?? emptyConversation(old.name, tenant: old.tenant)
        // Another load would neither keep the numbers of restored turns, nor find a loss that only the record knows.
        if isLost(conversation), !isLost(old), old.openTurns.allSatisfy({ $0 > old.load.restoredTurns }) {
            markTentative(&conversation, loadedFrom: copy)
        } else {
            confirmLoad(of: &conversation)
        }
        move(turns, from: old, to: &conversation)
        // A restored conversation that was deleted since leaves no record, which would have its key.
        let isKept = hasCopy || found != nil && waiting.load.code == .placeholder
        guard isKept || conversation.lastTurn > 0 else { return }
        if hasCopy { putLoadedRows(of: command, in: &conversation) }
        conversation.pinnedUntil = old.pinnedUntil
        conversation.lostRevision = max(conversation.lostRevision, old.lostRevision)
        if conversation.lostRevision != 0 { markChanged(&conversation) }
        if !hasCopy || isLost(conversation) || !turns.isEmpty { restartIdlePeriod(of: &conversation) }
        if !hasCopy || !turns.isEmpty { markActive(&conversation) }
        putConversation(conversation)
        if isLost(conversation) { failAsLost(conversation.runningTurn, of: conversation) }
    }

    /// A placeholder cannot tell that a message is repeated or for another customer, or that a report is for an earlier
    /// incarnation.
    private mutating func dropRefusedTurns(
        of waiting: ConversationRecord, given found: ConversationRecord?, _ copy: ArchivedConversation
    ) {
        // Nil while the conversation does not exist.
        var customer = found?.lastTurn ?? 0 > 0 ? found?.customer : nil
        for turn in Array(residentTurns(of: waiting, from: UInt64(waiting.load.restoredTurns) + 1)) {
            guard let task = turn.task else { continue }
            if found?.turn(ofMessage: turn.messageKey) != nil {
                abortErased(task, by: "", reason: "the message was sent before")
                removeTurn(of: task)
            } else if turn.reportsTo != 0, found == nil || turn.reportsTo < copy.incarnation {
                abortErased(task, by: "")
                removeTurn(of: task)
            } else if let spec = tables.specs[task] {
                if let customer, !spec.fits(customer: customer) {
                    abortErased(task, by: "", reason: ConversationRefusal.otherCustomer.explanation)
                    removeTurn(of: task)
                } else if customer?.isEmpty != false {
                    customer = spec.customer.label
                }
            }
        }
    }

    private mutating func move(
        _ turns: [TurnRecord], from old: ConversationRecord, to conversation: inout ConversationRecord
    ) {
        let open = Set(old.openTurns)
        for var turn in turns {
            let former = turn.number
            if former > old.load.restoredTurns {
                conversation.number(&turn)
            } else if !open.contains(former) {
                continue
            }
            if let task = turn.task { shareCustomer(between: task, and: &conversation) }
            if former == old.runningTurn {
                conversation.runningTurn = turn.number
                conversation.lastStartedTurn = turn.number
            } else if open.contains(former) {
                conversation.queuedTurns.append(turn.number)
            }
            putTurn(turn, of: &conversation)
        }
    }

    private mutating func putLoadedRows(of command: ConversationLoaded, in conversation: inout ConversationRecord) {
        conversation.state = keep(conversation.state)
        guard !conversation.hasTentative else { return }
        conversation.historyEnd -= UInt64(command.items.count)
        conversation.firstResidentItem = conversation.historyEnd
        for item in command.items { appendHistoryItem(item, to: &conversation) }
        conversation.firstResidentTurn -= UInt64(command.turns.count)
        for turn in command.turns { putLoadedTurn(turn, of: &conversation) }
        conversation.progress.storedAt = max(1, position.now.microseconds)
    }

    private mutating func putLoadedTurn(_ loaded: TurnRecord, of conversation: inout ConversationRecord) {
        guard let task = loaded.task, !isDeleted(task), !isTurn(task), tables.tasks[task]?.status.isTerminal != false,
            turn(loaded.number, of: conversation) == nil
        else { return }
        var turn = loaded.closed(in: conversation)
        turn.changedRevision = 0
        turn.message = keep(turn.message)
        for place in turn.checkpoints.indices { turn.checkpoints[place].value = keep(turn.checkpoints[place].value) }
        putUnchangedTurn(turn, of: &conversation)
    }

    // MARK: After a restore

    var firstRestoredConversation: UInt64? {
        indexes.conversations.archive.byGeneration.entries.first.flatMap { $0.rank < generation ? $0.subject : nil }
    }

    mutating func requestComparison(of conversation: ConversationRecord) {
        var conversation = conversation.repeatingLoad()
        if !conversation.hasLoad { conversation.load.code = .restored }
        // A turn that this generation has accepted meanwhile is not in PostgreSQL.
        let isNew: (UInt32) -> Bool = { [self, conversation] number in
            let task = turn(number, of: conversation)?.task.flatMap { tables.tasks[$0] }
            return Revision(rawValue: task?.createdRevision ?? 0).generation == generation
        }
        conversation.load.restoredTurns =
            conversation.queuedTurns.first(where: isNew).map { $0 - 1 } ?? conversation.lastTurn
        conversation.generation = UInt32(generation)
        putConversation(conversation)
    }

    /// PostgreSQL has nothing newer.
    private mutating func keepRestored(_ conversation: ConversationRecord) {
        var conversation = conversation
        let restore = conversationArchive.restoreRevision
        if conversation.changedRevision < restore {
            conversation.lostRevision = max(conversation.lostRevision, restore)
        }
        if isLost(conversation) {
            conversation.tentative.revision = currentRevision.rawValue
            conversation.tentative.lastTurn = conversation.load.restoredTurns
            conversation.tentative.isRestored = true
        }
        conversation.clearLoad()
        markChanged(&conversation)
        putConversation(conversation)
        if isLost(conversation) { failAsLost(conversation.runningTurn, of: conversation) }
    }

    mutating func discardRestoredTurns(of conversation: ConversationRecord) {
        var conversation = conversation
        let open = Set(conversation.openTurns)
        for turn in residentTurns(of: conversation) where !open.contains(turn.number) {
            guard turn.number <= conversation.load.restoredTurns else { break }
            guard takeRowRemoval() else { return putConversation(conversation) }
            removeTurn(turn.number, of: &conversation)
        }
        conversation.load.code = .discarded
        putConversation(conversation)
    }
}

extension TurnRecord {
    /// A turn that only PostgreSQL has is finished, even if the write of its end was lost.
    public func closed(in conversation: ConversationRecord) -> TurnRecord {
        guard status?.isTerminal != true else { return self }
        var turn = self
        turn.statusCode = number == conversation.lastCommittedTurn ? .completed : .failed
        return turn
    }
}

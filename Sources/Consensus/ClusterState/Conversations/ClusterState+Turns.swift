import Raft
import SwiftProtobuf

/// Accepts, starts, commits and ends the turns of conversations (`design/conversations.md`).
extension ClusterState {
    // MARK: Accepting

    func rejection(of request: TurnRequest, _ spec: TaskSpec) -> Rejection? {
        guard request.name.isValid(limits) else { return .invalid(field: "key") }
        guard IfBusyCode.allCases.contains(request.ifBusyCode) else { return .invalid(field: "if_busy") }
        guard !request.message.isEmpty, request.message.problem(limit: ConversationLimits.messageBytes) == nil else {
            return .invalid(field: "value")
        }
        guard FileReference.areValid(request.files) else { return .invalid(field: "files") }
        guard request.context.count <= ConversationLimits.contextBytes else { return .invalid(field: "context") }
        guard spec.canBeTurn, Bytes.equal(spec.steps[0].agent, request.name.agent),
            agent(tenant: entry.tenant, id: request.name.agent)?.record.spec.isConversation == true
        else { return .invalid(field: "agent") }
        if let known = conversation(named: request.name, tenant: entry.tenant) {
            if known.turn(ofMessage: request.messageKey) != nil { return .stale }
            if request.ifBusyCode == .reject, known.openTurnCount > 0 { return .conversation(.busy) }
            guard known.openTurnCount < ConversationLimits.openTurns, known.lastTurn < .max else {
                return .conversation(.tooManyTurns)
            }
            if known.hasLoad, known.lastTurn - known.load.restoredTurns >= ConversationLimits.turnsBeforeLoad {
                return .conversation(.notLoaded)
            }
            if known.hasTentative, known.lastTurn - known.tentative.lastTurn >= ConversationLimits.turnsBeforeLoad {
                return .conversation(.stateLost)
            }
        }
        if let rejection = retryRejection(of: request)
            ?? customerRejection(ofTurn: spec, in: request.name, entry.tenant)
        {
            return rejection
        }
        return hasConversationRoom(for: request) ? nil : .conversation(.full)
    }

    /// As in admission, an owner may hold no more than is still free once 80 % of the budget is used.
    private func hasConversationRoom(for request: TurnRequest) -> Bool {
        let used = conversationBytes + request.message.length
        let owned = indexes.conversations.ownerBytes[request.name.ownerKey(tenant: entry.tenant)] ?? 0
        return used <= conversationLimitBytes / 5 * 4 || used + owned <= conversationLimitBytes
    }

    /// Turns that are already accepted may fill the budget a second time.
    var mayConversationsGrow: Bool { conversationBytes < 2 * conversationLimitBytes }

    /// Queues a task that was just accepted. `continueConversations` starts it.
    mutating func addTurn(_ request: TurnRequest, as task: TaskKey, from sender: String) {
        var conversation = self.conversation(named: request.name, tenant: task.tenant) ?? newConversation(request.name)
        var turn = TurnRecord()
        turn.messageKey = request.messageKey
        turn.reportsTo = tables.tasks[task]?.lineage.conversation.incarnation ?? 0
        turn.tenant = task.tenant
        turn.taskID = task.id
        turn.sender = request.retries.isEmpty ? sender : request.sender
        turn.retries = request.retries
        turn.context = request.context
        turn.isPublic = request.isPublic || request.token != 0
        turn.message = keep(request.message)
        turn.files = request.files
        turn.createdWall = entry.wallTime
        if request.ifBusyCode == .steer { offer(&turn, in: conversation) }
        if !conversation.isPlaceholder { shareCustomer(between: task, and: &conversation) }
        enqueue(&turn, in: &conversation)
        // The first turn would be running if it did not have to wait for the load.
        let current = conversation.hasLoad ? conversation.openTurns[0] : conversation.runningTurn
        guard request.ifBusyCode == .interrupt, current != turn.number,
            let running = self.turn(current, of: conversation)?.task,
            var record = tables.tasks[running], record.status != .cancelling
        else { return }
        record.cancelledBy = sender
        record.cancelReason = "interrupted by a newer message"
        cancel(&record, at: running)
    }

    mutating func enqueue(_ turn: inout TurnRecord, in conversation: inout ConversationRecord) {
        conversation.number(&turn)
        putTurn(turn, of: &conversation)
        conversation.queuedTurns.append(turn.number)
        markActive(&conversation)
        putConversation(conversation)
    }

    /// A placeholder, if PostgreSQL may have a conversation of this name.
    mutating func newConversation(_ name: ConversationName) -> ConversationRecord {
        // The revision is the incarnation, so a further conversation of this entry gets its own from a load.
        if tables.conversations.rows.contains(NumberKey(currentRevision.rawValue)) {
            if hasIndependentBatchCommands || entry.replacesTrap { return provisionalPlaceholder(name, entry.tenant) }
            indexes.conversations.hasSharedIncarnation = true
        }
        var conversation = emptyConversation(name, tenant: entry.tenant)
        if mayBeArchived(name, tenant: entry.tenant) { conversation.load.requestedAt = position.now.microseconds }
        return conversation
    }

    /// A placeholder for an entry whose revision may be the incarnation of another conversation. Its own is a revision
    /// of generation 0, which no entry has. That number comes round again after 2^32 entries, long after its load.
    func provisionalPlaceholder(_ name: ConversationName, _ tenant: String) -> ConversationRecord {
        var conversation = emptyConversation(name, tenant: tenant)
        conversation.load.requestedAt = position.now.microseconds
        conversation.incarnation = (UInt64(UInt32(truncatingIfNeeded: position.index.rawValue)) << 16) + 1
        while tables.conversations.rows.contains(NumberKey(conversation.incarnation)) { conversation.incarnation += 1 }
        return conversation
    }

    func emptyConversation(_ name: ConversationName, tenant: String) -> ConversationRecord {
        var conversation = ConversationRecord()
        conversation.incarnation = currentRevision.rawValue
        conversation.changedRevision = currentRevision.rawValue
        conversation.generation = UInt32(generation)
        conversation.firstResidentTurn = 1
        conversation.progress.turnsEnd = 1
        conversation.tenant = tenant
        conversation.name = name
        conversation.createdWall = entry.wallTime
        return conversation
    }

    // MARK: Starting

    mutating func startNextTurn(of conversation: inout ConversationRecord) {
        let number = conversation.queuedTurns.removeFirst()
        conversation.runningTurn = number
        conversation.lastStartedTurn = number
        guard let key = turn(number, of: conversation)?.task, var record = tables.tasks[key] else {
            preconditionFailure("a queued turn has a live task")
        }
        record.awaitsTurn = false
        if record.isRunnable { makeRunnable(&record, at: key, principal: spec(of: key).createdBy) }
        putTask(record, at: key)
    }

    /// Why a task must not run again, if it is a turn.
    func turnRejection(of command: ExecuteTask, _ key: TaskKey, _ spec: TaskSpec) -> Rejection? {
        guard spec.isTurn || isTurn(key) else { return nil }
        guard command.hasResumption, spec.canBeTurn else { return .conversation(.rerun) }
        guard let (conversation, turn) = self.turn(of: key), !conversation.hasErasure, conversation.runningTurn == 0,
            turn.number >= conversation.lastStartedTurn, turn.number > conversation.lastCommittedTurn,
            conversation.queuedTurns.allSatisfy({ $0 > turn.number })
        else { return .conversation(.superseded) }
        guard turn.takenBy.isEmpty else { return .conversation(.taken) }
        if awaitsLoad(conversation) { return .conversation(.notLoaded) }
        return isLost(conversation) ? .conversation(.stateLost) : nil
    }

    mutating func resumeTurn(of key: TaskKey) {
        guard case (var conversation, var turn)? = self.turn(of: key) else { return }
        turn.statusCode = .unspecified
        turn.endedWall = 0
        putTurn(turn, of: &conversation)
        conversation.runningTurn = turn.number
        conversation.lastStartedTurn = turn.number
        markActive(&conversation)
        putConversation(conversation)
    }

    // MARK: Committing

    func rejection(of change: ConversationChange, by key: TaskKey, _ report: StepCompleted) -> Rejection? {
        guard isTurn(key), report.outcomeCode == .completed, change.isValid else {
            return .invalid(field: "conversation")
        }
        if let known = turn(of: key)?.conversation, awaitsLoad(known) { return .conversation(.notLoaded) }
        return change.length == 0 || mayConversationsGrow ? nil : .conversation(.full)
    }

    /// The caller completes the task in the same entry.
    mutating func commitTurn(of key: TaskKey, _ change: ConversationChange, by version: String) {
        guard var conversation = turn(of: key)?.conversation else { return }
        write(change, to: &conversation, by: key.id, version: version)
        conversation.lastCommittedTurn = conversation.runningTurn
        putConversation(conversation)
    }

    /// - Parameter task: empty for the owner.
    mutating func write(
        _ change: ConversationChange, to conversation: inout ConversationRecord, by task: String, version: String
    ) {
        if change.hasState { conversation.state = keep(change.state) }
        if change.hasState, supportsVerdicts { conversation.stateVersion = version }
        if change.hasDirectory { conversation.directory = change.directory }
        if change.replacesHistory {
            conversation.clearHistory()
            conversation.lastReplacingTask = task
        }
        for item in change.items { appendHistoryItem(item, to: &conversation) }
    }

    // MARK: Ending

    /// Takes a task that finishes out of its conversation's queue. Call it while the task still has its checkpoints.
    mutating func endTurn(of key: TaskKey, _ record: TaskRecord, as status: TaskStatus) {
        guard !record.status.isTerminal, case (var conversation, var turn)? = self.turn(of: key) else { return }
        let number = turn.number
        let hasCommitted = number == conversation.lastCommittedTurn
        turn.statusCode = TaskStatusCode(rawValue: Int(status.rawValue)) ?? .failed
        turn.endedWall = entry.wallTime
        // A restore has adopted the outcome of a turn whose commit is not in this log.
        if status == .completed, !hasCommitted, awaitsLoad(conversation) {
            conversation.lostRevision = currentRevision.rawValue
        }
        turn.offeredTo = ""
        if hasCommitted { turn.isOutcomeUnknown = false }
        if supportsChats, status == .failed || number == conversation.runningTurn {
            conversation.endsWithFailure = status == .failed
        }
        if number == conversation.runningTurn {
            conversation.runningTurn = 0
            if !hasCommitted { releaseMessages(of: turn, in: &conversation) }
            // A task that is still being restored has fewer checkpoints than the copy from its earlier failure.
            if !hasCommitted, !record.hasRestore, !conversation.hasErasure {
                copyCheckpoints(of: key, to: &turn)
                turn.isOutcomeUnknown = hasUnknownOutcome(key)
                if turn.unusedPackBytes > 0 { turn.packUser = record.grant.user }
                if conversation.turnsWithCheckpoints.last != number { conversation.turnsWithCheckpoints.append(number) }
            }
        } else {
            conversation.queuedTurns.removeAll { $0 == number }
        }
        putTurn(turn, of: &conversation)
        dropCopiedCheckpoints(of: &conversation, keeping: hasCommitted ? 0 : ConversationLimits.unfinishedTurns)
        restartIdlePeriod(of: &conversation)
        markActive(&conversation)
        putConversation(conversation)
    }

    func restartIdlePeriod(of conversation: inout ConversationRecord) {
        let seconds = agent(tenant: conversation.tenant, id: conversation.name.agent)?.record.spec.idleSeconds ?? 0
        conversation.expiresAt =
            seconds == 0 ? 0 : position.now.adding(milliseconds: UInt64(seconds) * 1_000).microseconds
    }

    /// As if the agent had had its current idle period at the conversation's last activity.
    func applyIdlePeriod(to conversation: inout ConversationRecord) {
        restartIdlePeriod(of: &conversation)
        if conversation.expiresAt != 0, conversation.openTurnCount == 0, !isLost(conversation) {
            let remaining = conversation.expiresAt.subtractingSaturated(clock.age(of: conversation.updatedWall))
            conversation.expiresAt = max(1, position.now.microseconds, remaining)
        }
        markChanged(&conversation)
    }

    private func copyCheckpoints(of key: TaskKey, to turn: inout TurnRecord) {
        turn.clearFolded()
        guard let folded = tables.folds[key]?.turn else {
            let bytes = mayConversationsGrow ? ConversationLimits.checkpointBytesPerTurn : 0
            return copyCheckpoints(of: key, to: &turn, within: bytes)
        }
        turn.checkpoints = []
        if folded.hasPart, mayConversationsGrow { turn.folded = folded }
        turn.omittedCheckpoints = folded.omittedCheckpoints &+ (turn.hasFolded ? 0 : folded.checkpoints)
    }

    func copyCheckpoints(of key: TaskKey, to turn: inout TurnRecord, within bytes: UInt64) {
        let finished = checkpoints(of: key, step: 0, after: "").filter { $0.record.details.contentCode == .value }
        var room = bytes
        let ordered = finished.sorted { $0.record.sequence < $1.record.sequence }
        let isNote = { (view: CheckpointView) in view.name.utf8.starts(with: ConversationLimits.notePrefix.utf8) }
        var kept: [CheckpointView] = []
        for view in ordered.filter(isNote) + ordered.filter({ !isNote($0) }) {
            guard kept.count < ConversationLimits.checkpointsPerTurn else { break }
            // A value in the file store has no payload.
            guard !view.record.value.isEmpty, view.record.value.length <= room else { continue }
            room -= view.record.value.length
            kept.append(view)
        }
        turn.checkpoints = []
        for view in kept.sorted(by: { $0.record.sequence < $1.record.sequence }) {
            var copy = TurnCheckpoint()
            copy.name = view.name
            copy.value = view.record.value
            turn.checkpoints.append(copy)
        }
        turn.omittedCheckpoints = UInt32(clamping: finished.count - turn.checkpoints.count)
    }

    private mutating func dropCopiedCheckpoints(of conversation: inout ConversationRecord, keeping turns: Int) {
        while conversation.turnsWithCheckpoints.count > turns {
            let number = conversation.turnsWithCheckpoints.removeFirst()
            guard var turn = self.turn(number, of: conversation), !turn.checkpoints.isEmpty || turn.hasFolded else {
                continue
            }
            turn.clearFolded()
            turn.checkpoints = []
            putTurn(turn, of: &conversation)
        }
    }
}

extension TaskSpec {
    /// A turn is one step for a worker, and only its conversation decides when it starts.
    fileprivate var canBeTurn: Bool {
        isTurn && steps.count == 1 && hasWorkerSteps && autoExecute && dependsOn.isEmpty
    }
}

extension StepCompleted {
    /// Ends the task with this step's result. A node that combined the results later would split a turn's commit.
    mutating func finishTurn() {
        guard finish.outcomeCode != .completed else { return }
        var end = Finish()
        end.outcomeCode = .completed
        end.summary = summary
        if hasQualityPpm { end.qualityPpm = qualityPpm }
        if !result.isEmpty { end.resultOfStep = step }
        finish = end
    }
}

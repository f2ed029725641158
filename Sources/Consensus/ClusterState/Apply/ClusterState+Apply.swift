public import Raft

extension ClusterState {
    /// Applies the next entry of the log that carries a command.
    ///
    /// Total: whatever the bytes are, there is an outcome, the chain advances, and nothing traps. The caller's duty is
    /// Raft's own invariant: every entry once, in order, each with the term in which it was appended.
    ///
    /// - Throws: `UpgradeRequired`; the state is then unchanged, and the caller stops.
    public mutating func apply(
        index: LogIndex, term: Term, entry bytes: ArraySlice<UInt8>
    ) throws(UpgradeRequired) -> Applied {
        precondition(index == position.index.next, "entries are applied in order, each once")
        precondition(term >= position.term, "terms do not fall along a log")
        let request = try Request(reading: bytes, at: index, limits: limits, supportedVersion: supportedVersion)
        switch request {
        case .malformed(let envelope):
            begin(index: index, term: term, envelope: envelope)
            return seal(envelope: envelope, outcome: .rejected(.malformed))
        case .command(let envelope, let command):
            try checkSupport(of: command, at: index)
            begin(index: index, term: term, envelope: envelope)
            return mayUnderflow(in: command) ? runOrRepair(command, envelope) : run(command, envelope)
        }
    }

    /// Applies an entry of version 13 as release e6bd86d does, unless that release would trap in it.
    private mutating func runOrRepair(_ command: Command, _ envelope: Envelope) -> Applied {
        var released = self
        let applied = released.run(command, envelope)
        guard released.indexes.conversations.hasUnderflowed else {
            self = released
            return applied
        }
        entry.replacesTrap = true
        separateSharedIncarnations()
        return run(command, envelope)
    }

    /// Advances past an entry of Raft's own: a leader's no-op, or a configuration, which gives the members their roles.
    public mutating func applyInternal(index: LogIndex, term: Term, membership: Membership? = nil) -> Applied {
        precondition(index == position.index.next, "entries are applied in order, each once")
        precondition(term >= position.term, "terms do not fall along a log")
        begin(index: index, term: term, envelope: nil)
        if let membership { apply(membership) }
        return seal(envelope: nil, outcome: .done(count: 0))
    }

    /// Advances past an entry that crashes whoever applies it, by an operator's order (`design/state.md` 5). Nothing of it takes
    /// effect, its session's sequence and its time included. The chain says that it was skipped: a state that has applied the
    /// entry, and be it to refuse it, has another hash.
    public mutating func skip(index: LogIndex, term: Term) -> Applied {
        precondition(index == position.index.next, "entries are applied in order, each once")
        precondition(term >= position.term, "terms do not fall along a log")
        begin(index: index, term: term, envelope: nil)
        entry.changes.noteSkip()
        return seal(envelope: nil, outcome: .done(count: 0))
    }

    /// An accepted version above what this build knows stops it; whether it is accepted is the same on every node.
    private func checkSupport(of command: Command, at index: LogIndex) throws(UpgradeRequired) {
        var version: UInt32 = 0
        if case .setMachineVersion(let change) = command.body, versionRejection(change.version) == nil {
            version = change.version
        }
        if case .clusterCreated(let creation) = command.body, !isCreated { version = creation.machineVersion }
        guard version <= supportedVersion else {
            throw UpgradeRequired(index: index, machineVersion: version)
        }
    }

    private mutating func run(_ command: Command, _ envelope: Envelope) -> Applied {
        if max(envelope.machineVersion, command.machineVersion) > machineVersion || envelope.group != 0 {
            let field = envelope.group == 0 ? "machine_version" : "group"
            return seal(envelope: envelope, outcome: .rejected(.invalid(field: field)))
        }
        switch admitToSession(envelope) {
        case .answered(let outcome, let isDuplicate):
            return seal(envelope: envelope, outcome: outcome, isDuplicate: isDuplicate)
        case .fresh:
            let outcome = command.hasBooking ? once(for: command.booking) { $0.perform(command) } : perform(command)
            if command.hasHandOff { handOff(to: command.handOff) }
            continueWork()
            remember(outcome, of: envelope)
            return seal(envelope: envelope, outcome: outcome)
        }
    }

    mutating func perform(_ command: Command) -> Outcome {
        guard command.hasAct else { return execute(command) }
        if let field = problem(with: command.act) { return .rejected(.invalid(field: field)) }
        let outcome = execute(command)
        var act = command.act
        if let resource = keyedResource(of: command.body) { act.resource = resource }
        if isCreated { audit(act, outcome) }
        return outcome
    }

    private mutating func execute(_ command: Command) -> Outcome {
        guard let body = command.body else { return .rejected(.malformed) }
        if case .clusterCreated(let created) = body { return apply(created) }
        guard isCreated else { return .rejected(.noCluster) }
        switch body {
        case .clusterCreated: return .rejected(.clusterExists)
        case .nodeAvailable(let command): return apply(command)
        case .nodeSuspended(let command): return apply(command)
        case .nodeLeft(let command): return apply(command)
        case .sessionEnded(let command): return apply(command)
        case .setMachineVersion(let command): return apply(command)
        case .generationRaised(let command): return apply(command)
        case .settingsChanged(let command): return apply(command)
        case .timersDue(let command): return apply(command)
        case .submitTask(let command): return apply(command)
        case .executeTask(let command): return apply(command)
        case .cancelTask(let command): return apply(command)
        case .taskStarted(let command): return apply(command)
        case .stepStarted(let command): return apply(command)
        case .stepCompleted(let command): return apply(command)
        case .resultChunk(let command): return apply(command)
        case .taskFinished(let command): return apply(command)
        case .cancelAcknowledged(let command): return apply(command)
        case .taskParked(let command): return apply(command)
        case .stepDecided(let command): return apply(command)
        case .deadLetterPurged(let command): return apply(command)
        case .effectIntended(let command): return apply(command)
        case .effectDone(let command): return apply(command)
        case .usageReported(let command): return apply(command)
        case .persisted(let command): return apply(command)
        case .projectionRewound(let command): return apply(command)
        case .breakerOpened(let command): return apply(command)
        case .probeEnded(let command): return apply(command)
        case .providerSwitched(let command): return apply(command)
        case .keyLimited(let command): return apply(command)
        case .keyDisabled(let command): return apply(command)
        case .spendingReported(let command): return apply(command)
        case .agentDefined(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: command.agentID) { $0.apply(command) }
        case .agentRemoved(let command): return apply(command)
        case .userPut(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: command.name) { $0.apply(command) }
        case .userRemoved(let command): return apply(command)
        case .credentialPut(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: command.id) { $0.apply(command) }
        case .credentialsRemoved(let command): return apply(command)
        case .audited(let command): return apply(command)
        case .feedbackGiven(let command): return apply(command)
        case .modelCheckpoint(let command): return apply(command)
        case .secretChanged(let command): return apply(command)
        case .commitPinned(let command): return apply(command)
        case .documentsChanged(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: command.changes.first?.id ?? "") { $0.apply(command) }
        case .conversationTokenCreated(let command): return apply(command)
        case .conversationTokensEnded(let command): return apply(command)
        case .taskDeleted(let command): return apply(command)
        case .conversationDeleted(let command): return apply(command)
        case .conversationChanged(let command): return apply(command)
        case .digestKeyCreated(let command): return apply(command)
        case .customerErasureStarted(let command): return apply(command)
        case .customerErasureReported(let command): return apply(command)
        case .retentionAdvanced(let command): return apply(command)
        case .tasksExpired(let command): return apply(command)
        case .tasksErased(let command): return apply(command)
        case .conversationArchiveOpened(let command): return apply(command)
        case .conversationsStored(let command): return apply(command)
        case .conversationLoaded(let command): return apply(command)
        case .conversationRequested(let command): return apply(command)
        case .conversationLossAccepted(let command): return apply(command)
        case .jobsClaimed(let command): return apply(command)
        case .jobReported(let command): return apply(command)
        case .leasesExpired(let command): return apply(command)
        case .modelResponseSaved(let command): return apply(command)
        case .modelResponseTaken(let command): return apply(command)
        case .checkpointSaved(let command): return apply(command)
        case .budgetReserved(let command): return apply(command)
        case .checkpointsRestored(let command): return apply(command)
        case .historiesFolded(let command): return apply(command)
        case .historiesUnfolded(let command): return apply(command)
        case .heldTasksDecided(let command): return apply(command)
        case .queueLimited(let command): return apply(command)
        case .queueDeployed(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: command.queue) { $0.apply(command) }
        case .taskMoved(let command): return apply(command)
        case .replayRequested(let command): return apply(command)
        case .replayReported(let command): return apply(command)
        case .backtestRequested(let command):
            let key = command.hasIdempotency ? command.idempotency : nil
            return once(under: key, making: BacktestRecord.name(of: currentRevision.rawValue)) { $0.apply(command) }
        case .backtestScored(let command): return apply(command)
        case .backtestEnded(let command): return apply(command)
        case .streamsWritten(let command): return apply(command)
        case .approvalRequested(let command): return apply(command)
        case .commandsBatched(let command): return apply(command)
        case .waitRequested(let command): return applyAndListen(command)
        case .stepSuspended(let command): return apply(command)
        case .childSpawned(let command): return apply(command)
        case .messageSent(let command): return applyAndDeliver(command)
        case .membersFounded(let command): return apply(command)
        case .memberAdded(let command): return apply(command)
        case .membersRemoved(let command): return apply(command)
        case .memberReplaced(let command): return apply(command)
        case .memberReincarnated(let command): return apply(command)
        case .nodeDrainRequested(let command): return apply(command)
        }
    }

    mutating func begin(index: LogIndex, term: Term, envelope: Envelope?) {
        let previous = stamps
        if term > position.term { position.termBegan = index }
        position.index = index
        position.term = term
        if let envelope {
            // Only the leader stamps, and never backwards; a damaged stamp must not turn the clock back all the same.
            position.now = max(position.now, ClusterTime(microseconds: envelope.clusterTimeMicroseconds))
            position.wallTime = envelope.wallTimeMicroseconds
            entry.trace = envelope.trace
            entry.tenant = envelope.tenant
            entry.session = envelope.session.map(SessionKey.init)
            entry.bodyBytes = UInt64(envelope.decodedBodyLength)
        }
        entry.wallTime = position.wallTime
        entry.renewBounds(limits)
        entry.changes.begin(previous: position.hash, index: index, now: position.now)
        precondition(entry.events.isEmpty && entry.assignments.isEmpty, "the entry before was sealed")
        if envelope != nil { trackClock(since: previous) }
    }

    mutating func seal(envelope: Envelope?, outcome: Outcome, isDuplicate: Bool = false) -> Applied {
        if let totals = entry.totals { tables.totals.put(totals, at: SingleKey(), &entry.changes) }
        trimEvents()
        position.hash = entry.changes.hash()
        let applied = Applied(
            index: position.index, session: envelope?.session, sequence: envelope?.sequence ?? 0, outcome: outcome,
            isDuplicate: isDuplicate, events: entry.events, assignments: entry.assignments,
            changedTasks: entry.changedTasks, changedProviders: entry.changedProviders.map(\.text),
            changedStreams: entry.changedStreams, payloads: entry.payloads, journal: entry.journal,
            newLeases: entry.newLeases, hash: position.hash)
        entry.reset()
        return applied
    }

    /// Counts for operators. They are part of the state, so they are written once at the end of the entry.
    mutating func count(_ change: (inout TotalsRecord) -> Void) {
        var totals = entry.totals ?? self.totals
        change(&totals)
        entry.totals = totals
    }
}

/// An entry's bytes, read as far as they can be.
private enum Request {
    case command(Envelope, Command)
    /// No envelope, or one around something that is no command.
    case malformed(Envelope?)

    init(
        reading bytes: ArraySlice<UInt8>, at index: LogIndex, limits: Limits, supportedVersion: UInt32
    ) throws(UpgradeRequired) {
        let envelope: Envelope
        do throws(Envelope.DecodingError) {
            envelope = try Envelope(decoding: bytes)
        } catch {
            switch error {
            case .truncated, .invalidTenant:
                self = .malformed(nil)
                return
            case .unknownFormatVersion, .unknownKind, .unknownCodec:
                throw UpgradeRequired(index: index, machineVersion: nil)
            }
        }
        if envelope.machineVersion > supportedVersion {
            throw UpgradeRequired(index: index, machineVersion: envelope.machineVersion)
        }
        do throws(CommandDecodingError) {
            self = .command(envelope, try Command(decoding: envelope, limits: limits))
        } catch {
            switch error {
            case .malformed, .tooLarge: self = .malformed(envelope)
            case .unknownFields: throw UpgradeRequired(index: index, machineVersion: nil)
            }
        }
    }
}

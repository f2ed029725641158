import Raft

/// ExecuteTask: runs a task that was held back, or a terminal one again, also one that has left the state.
extension ClusterState {
    mutating func apply(_ command: ExecuteTask) -> Outcome {
        let idempotency: IdempotencySlot?
        switch lookUp(command.hasIdempotency ? command.idempotency : nil) {
        case .answered(let outcome): return outcome
        case .fresh(let slot): idempotency = slot
        }
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard !command.onlyDeadLetter || tables.deadLetters[key] != nil else { return .rejected(.noDeadLetter) }
        guard isBounded(command.evidence) else { return .rejected(.invalid(field: "evidence")) }
        var record: TaskRecord
        var spec: TaskSpec
        let isLive = tables.tasks[key] != nil
        if let live = tables.tasks[key] {
            (record, spec) = (live, self.spec(of: key))
        } else {
            switch revival(of: key, by: command) {
            case .possible(let archived, let archivedSpec): (record, spec) = (archived, archivedSpec)
            case .refused(let rejection): return .rejected(rejection)
            }
        }
        guard command.requestedBy.utf8.count <= limits.principalBytes else {
            return .rejected(.invalid(field: "requested_by"))
        }
        let isHeld = record.status == .pending && record.held
        // The start document of `run_at` must not run a task again that was cancelled meanwhile.
        let onlyReleases = supportsTeams && Bytes.equal(command.requestedBy, "\(DocumentName.start)/\(key.id)")
        guard isHeld || (!onlyReleases && record.status.isTerminal && record.attempt < .max) else {
            return .rejected(.wrongState(record.status))
        }
        // The proposer unfolds a finished task first, so this one has finished only a moment ago.
        if record.isFolded, !isHeld { return .rejected(.overloaded(retryAfterSeconds: 1)) }
        if command.hasResumption, let rejection = rejection(of: command.resumption, key, record, spec, isLive: isLive) {
            return .rejected(rejection)
        }
        if let rejection = erasureRejection(of: spec) { return .rejected(rejection) }
        if let rejection = turnRejection(of: command, key, spec) { return .rejected(rejection) }
        let dependencies = examineDependencies(of: spec, tenant: key.tenant, evidence: command.evidence)
        if case .refused(let rejection) = dependencies { return .rejected(rejection) }
        let needed = reservation(for: spec) + (isLive ? 0 : entry.bodyBytes + Indexes.taskOverheadBytes)
        var grant = record.grant(of: spec)
        // A start at `run_at` keeps the key of the submission.
        if !command.requestedBy.isEmpty, !onlyReleases {
            grant.apiKey = command.apiKey
            grant.startedBy = Bytes.equal(command.requestedBy, grant.user) ? "" : command.requestedBy
        }
        guard grant.isBounded(limits) else { return .rejected(.invalid(field: "api_key")) }
        // A held task is admitted already, and only running it frees its bytes.
        if !(supportsTeams && isHeld), let rejection = admissionRejection(reserving: needed, for: grant.user) {
            return .rejected(rejection)
        }
        if let rejection = makeRoom(for: idempotency) { return .rejected(rejection) }
        adoptKeptBudget(of: key, &record, &spec)
        if isLive { tables.specs.unpack([key]) } else { revive(key, &record, spec) }
        if command.hasResumption {
            resumeTurn(of: key)
            resume(&record, at: key, by: command, isLive: isLive)
        } else if isHeld {
            record.held = false
        } else {
            beginAnew(&record, at: key)
        }
        if supportsTeams, record.revocation.isEmpty { record.grant = grant }
        removeDeadLetter(key)
        touch(&record)
        startRun(&record, at: key, spec, dependencies)
        if !isLive, supportsChats { keepFinishedAncestors(of: key, record) }
        if command.resumption.budgetMicroUsd > 0 {
            let holder = budgetHolder(of: key, record, spec).key
            setBudget(of: holder, to: command.resumption.budgetMicroUsd, by: command.requestedBy)
        }
        remember(idempotency, key, currentRevision)
        return .task(key, currentRevision)
    }

    /// A new run keeps identity, cost and history, and nothing of the last run's course. Step rows of earlier runs stay
    /// until PostgreSQL has them.
    private mutating func beginAnew(_ record: inout TaskRecord, at key: TaskKey) {
        discardRun(of: key, &record)
        removeStream(of: key, &record)
        reopen(&record, at: key)
        record.runAttempt = record.attempt
        record.approvals = []
        record.effects = []
        record.pins = []
        record.bindings = []
        record.children = 0
        record.stepsCompleted = 0
        record.startedWall = 0
    }

    /// Makes a finished task pending with its next attempt, for a new run or for a resume.
    mutating func reopen(_ record: inout TaskRecord, at key: TaskKey) {
        precondition(record.status.isTerminal && record.reservedBytes == 0, "only what ended begins anew")
        record.status = .pending
        record.attempt += 1
        record.isRerun = supportsRewrites
        record.isResumable = false
        record.nodeID = 0
        record.bootID = 0
        record.nodeDeaths = 0
        record.isFirstDeathUnconfirmed = false
        record.interruptions = 0
        record.sparedAttempts = 0
        record.suspect = false
        record.sparedNodeID = 0
        record.completedWall = 0
        record.durationMilliseconds = 0
        record.summary = ""
        record.cancelledBy = ""
        record.cancelReason = ""
        record.clearFailure()
        record.clearQualityPpm()
        record.clearSuccessPpm()
        record.storedBytes -= removeResult(key)
    }
}

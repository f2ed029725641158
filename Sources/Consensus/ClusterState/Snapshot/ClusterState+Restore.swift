import Raft

/// What a restore keeps between rows. Specs, steps and results are most of a snapshot, and stay encoded.
struct Restoration: Sendable {
    var specs: RowPacker<TaskKey> = RowPacker()
    var steps: RowPacker<StepKey> = RowPacker()
    var results: RowPacker<TaskKey> = RowPacker()
    var plannedSteps: [TaskKey: Int] = [:]
}

/// Rows of a snapshot go back into their tables, and the indexes are computed from them again.
extension ClusterState {
    /// False if the bytes are not those of a row that a state can have.
    mutating func restore(
        _ table: TableID, key: ArraySlice<UInt8>, record: ArraySlice<UInt8>, _ restoration: inout Restoration
    ) -> Bool {
        switch table {
        case .cluster:
            guard let (_, record) = tables.cluster.restore(key: key, record: record) else { return false }
            indexes.clusterChanged(to: record)
            return true
        case .nodes:
            guard let (key, record) = tables.nodes.restore(key: key, record: record), record.isSound else {
                return false
            }
            indexes.nodeChanged(NodeID(key.value), to: record)
            return true
        case .sessions: return tables.sessions.restore(key: key, record: record) != nil
        case .outcomes: return tables.outcomes.restore(key: key, record: record) != nil
        case .idempotency:
            // The tenant is in the key; the id must be one that a task can have, if it is one's.
            guard let (key, record) = tables.idempotency.restore(key: key, record: record),
                !record.madeID.isEmpty || TaskKey(tenant: "any", id: record.taskID) != nil
            else { return false }
            indexes.idempotencyChanged(key, from: nil, to: record)
            return true
        case .specs:
            guard let (key, record) = tables.specs.restore(key: key, record: record, through: &restoration.specs)
            else { return false }
            restoration.plannedSteps[key] = record.steps.count
            indexes.sources.specChanged(key, to: record)
            return restorePayloads(of: record)
        case .tasks:
            guard let (key, record) = tables.tasks.restore(key: key, record: record), record.isSound else {
                return false
            }
            indexes.taskChanged(key, from: nil, to: record)
            return true
        case .steps:
            guard let (_, record) = tables.steps.restore(key: key, record: record, through: &restoration.steps)
            else { return false }
            return record.isSound && restorePayloads(of: record)
        case .results:
            guard let (_, record) = tables.results.restore(key: key, record: record, through: &restoration.results)
            else { return false }
            return restorePayloads(of: record)
        case .tombstones:
            guard let (key, record) = tables.tombstones.restore(key: key, record: record), record.isSound else {
                return false
            }
            indexes.tombstoneChanged(key, from: nil, to: record)
            return true
        case .buckets: return tables.buckets.restore(key: key, record: record) != nil
        case .events: return restoreEvent(key: key, record: record)
        case .flows:
            guard let (key, record) = tables.flows.restore(key: key, record: record) else { return false }
            indexes.flowChanged(key, from: nil, to: record)
            return true
        case .priorities: return tables.priorities.restore(key: key, record: record) != nil
        case .work:
            guard let (key, _) = tables.work.restore(key: key, record: record) else { return false }
            if case .release(let boot) = key.subject { indexes.releaseChanged(boot, isPending: true) }
            return true
        case .totals: return tables.totals.restore(key: key, record: record) != nil
        case .members:
            guard let (_, record) = tables.members.restore(key: key, record: record) else { return false }
            return record.isSound
        case .uploads:
            guard let (_, record) = tables.uploads.restore(key: key, record: record) else { return false }
            return restorePayloads(of: record)
        case .providers:
            guard let (key, record) = tables.providers.restore(key: key, record: record), record.isSound else {
                return false
            }
            indexes.providerChanged(key, from: nil, to: record)
            return true
        case .spending:
            guard let (key, record) = tables.spending.restore(key: key, record: record) else { return false }
            indexes.spendingChanged(key, from: nil, to: record)
            return true
        case .agents: return tables.agents.restore(key: key, record: record) != nil
        case .deadLetters:
            guard let (key, record) = tables.deadLetters.restore(key: key, record: record) else { return false }
            indexes.deadLetterChanged(key, from: nil, to: record)
            return true
        case .users:
            guard let (key, record) = tables.users.restore(key: key, record: record), let user = key.tenantAndName
            else { return false }
            indexes.userChanged(user, from: nil, to: record)
            return true
        case .credentials:
            guard let (key, record) = tables.credentials.restore(key: key, record: record), key.tenantAndName != nil
            else {
                return false
            }
            indexes.credentialChanged(key, from: nil, to: record)
            return true
        case .audit: return tables.audit.restore(key: key, record: record) != nil
        case .auditChain:
            guard let (_, record) = tables.auditChain.restore(key: key, record: record) else { return false }
            return record.hash.count == StateHash.byteCount && record.persistedNumber <= record.number
        case .examples: return tables.examples.restore(key: key, record: record) != nil
        case .feedback: return tables.feedback.restore(key: key, record: record) != nil
        case .secrets: return tables.secrets.restore(key: key, record: record) != nil
        case .documents:
            guard let (key, record) = tables.documents.restore(key: key, record: record), key.documentName != nil,
                record.queue.utf8.count <= limits.documentNameBytes
            else { return false }
            indexes.documentChanged(key, from: nil, to: record)
            return true
        case .deletions:
            guard let (key, record) = tables.deletions.restore(key: key, record: record) else { return false }
            indexes.deletionChanged(key, from: nil, to: record)
            return true
        case .checkpoints:
            guard let (_, record) = tables.checkpoints.restore(key: key, record: record) else { return false }
            return restorePayloads(of: record)
        case .revocations: return tables.revocations.restore(key: key, record: record) != nil
        case .queues:
            guard let (key, record) = tables.queues.restore(key: key, record: record) else { return false }
            indexes.queueChanged(key, from: nil, to: record)
            return true
        case .models: return tables.models.restore(key: key, record: record) != nil
        case .streams:
            guard let (_, record) = tables.streams.restore(key: key, record: record) else { return false }
            return restorePayloads(of: record)
        case .folds:
            guard let (_, record) = tables.folds.restore(key: key, record: record) else { return false }
            return !record.pages.isEmpty && restorePayloads(of: record)
        case .instructions: return tables.instructions.restore(key: key, record: record) != nil
        case .conversationTokens:
            guard let (key, record) = tables.conversationTokens.restore(key: key, record: record),
                record.id == key.value, record.isValid(limits)
            else { return false }
            indexes.conversationTokens.tokenChanged(from: nil, to: record)
            return true
        case .reservations:
            guard let (key, record) = tables.reservations.restore(key: key, record: record),
                record.reservation.id == key.value, record.reservation.expiresAt != 0
            else { return false }
            indexes.reservationChanged(key, from: nil, to: record)
            return true
        case .runningSpending:
            guard let (key, record) = tables.runningSpending.restore(key: key, record: record), record.dueAt != 0,
                max(record.tenant.utf8.count, record.principal.utf8.count) <= UInt16.max
            else { return false }
            indexes.runningSpendingChanged(key, from: nil, to: record)
            return true
        case .budgets:
            guard let (key, record) = tables.budgets.restore(key: key, record: record) else { return false }
            indexes.keptBudgetChanged(key, from: nil, to: record)
            return true
        case .conversations:
            guard let (key, record) = tables.conversations.restore(key: key, record: record),
                record.incarnation == key.value, record.name.isValid(limits),
                record.tenant.utf8.count <= TaskKey.maximumTenantBytes
            else { return false }
            indexes.conversations.conversationChanged(from: nil, to: record)
            return restorePayloads(of: record)
        case .conversationArchive: return tables.conversationArchive.restore(key: key, record: record) != nil
        case .conversationBuckets: return tables.conversationBuckets.restore(key: key, record: record) != nil
        case .conversationTombstones:
            guard let (key, record) = tables.conversationTombstones.restore(key: key, record: record) else {
                return false
            }
            indexes.conversations.archive.tombstoneChanged(key, from: nil, to: record)
            return true
        case .turns:
            guard let (key, record) = tables.turns.restore(key: key, record: record), record.number == key.number
            else { return false }
            indexes.conversations.turnChanged(key, from: nil, to: record)
            return restorePayloads(of: record)
        case .historyItems:
            guard let (_, record) = tables.historyItems.restore(key: key, record: record) else { return false }
            return restorePayloads(of: record)
        case .backtests:
            guard let (key, record) = tables.backtests.restore(key: key, record: record) else { return false }
            return record.id == key.value && record.isValid(limits)
        case .replays:
            guard let (key, record) = tables.replays.restore(key: key, record: record), record.task != nil,
                record.job.dueAt == key.value
            else { return false }
            indexes.replayChanged(key, from: nil, to: record)
            return true
        }
    }

    /// Stores the last packed rows, and decodes those that are open where the log was applied.
    mutating func complete(_ restoration: inout Restoration) {
        tables.specs.store(&restoration.specs)
        tables.steps.store(&restoration.steps)
        tables.results.store(&restoration.results)
        let open: [TaskKey] = tables.tasks.rows.compactMap { $0.value.record.isDormant ? nil : $0.key }
        let steps: [StepKey] = open.flatMap { stepRows(of: $0).map { $0.key } }
        tables.specs.unpack(open)
        tables.steps.unpack(steps)
        tables.results.unpack(open)
        if !hasIndependentBatchCommands, supportsConversations {
            indexes.conversations.hasSharedIncarnation = !sharedIncarnations.isEmpty
        }
    }

    private mutating func restorePayloads(of record: some PayloadBearing) -> Bool {
        let parts = record.payloadParts
        for part in parts {
            guard let digest = part.digest, part.length <= UInt64(limits.commandBytes),
                indexes.payloads[digest].map({ $0.length == part.length }) ?? true
            else { return false }
            indexes.payloadsChanged(from: [], to: [part])
        }
        return true
    }

    private mutating func restoreEvent(key: ArraySlice<UInt8>, record bytes: ArraySlice<UInt8>) -> Bool {
        guard tables.events.restore(key: key, record: bytes)?.isSound == true else { return false }
        indexes.eventAdded(byteCount: bytes.count)
        return true
    }

    /// What apply relies on between the tables, checked once so that a snapshot of a faulty writer is refused here and
    /// does not trap later. Nil if all is well.
    func inconsistentTable(plannedSteps: (TaskKey) -> Int?) -> TableID? {
        if tables.specs.count != tables.tasks.count { return .specs }
        if tables.nodes.count > limits.nodes { return .nodes }
        for (key, row) in tables.tasks.rows {
            guard let steps = plannedSteps(key) else { return .specs }
            if row.record.stepsCompleted > steps { return .tasks }
            if row.record.approvals.contains(where: { $0.step >= steps }) { return .tasks }
            if row.record.approvalWaits.contains(where: { $0.step >= steps }) { return .tasks }
            if row.record.jobs.contains(where: { $0.step >= steps }) { return .tasks }
            if row.record.suspensions.contains(where: { $0.step >= steps }) { return .tasks }
            if row.record.bindings.contains(where: { $0.step >= steps }) { return .tasks }
            if row.record.effects.contains(where: { $0.step >= steps }) { return .tasks }
        }
        for (key, _) in tables.steps.rows {
            guard let steps = plannedSteps(key.task), key.step < steps else { return .steps }
        }
        for (key, row) in tables.uploads.rows {
            guard let task = tables.tasks[key.task], task.isOnNode, task.epoch == row.record.epoch else {
                return .uploads
            }
        }
        var checkpoints = OrderedMap<TaskKey, TaskRecord>()
        for (key, row) in tables.checkpoints.rows {
            var sums = checkpoints[key.task] ?? TaskRecord()
            sums.count(row.record, at: key)
            checkpoints.updateValue(sums, forKey: key.task)
        }
        if tables.folds.count != indexes.folds.foldedTasks { return .folds }
        for (key, row) in tables.folds.rows {
            guard let task = tables.tasks[key], task.isFolded, !task.isRunning else { return .folds }
            var sums = checkpoints[key] ?? TaskRecord()
            for page in row.record.pages { sums.count(page) }
            checkpoints.updateValue(sums, forKey: key)
        }
        for (key, sums) in checkpoints where tables.tasks[key]?.hasCounts(of: sums) != true { return .checkpoints }
        for (key, _) in tables.results.rows where !tables.tasks.rows.contains(key) { return .results }
        if !areStreamsConsistent { return .streams }
        if !areConversationsConsistent { return .conversations }
        for (_, row) in tables.providers.rows where row.record.hasProbe && !isPresent(row.record.probe) {
            return .providers
        }
        let chain = tables.auditChain[SingleKey()] ?? AuditChainRecord()
        if tables.audit.lastKey.map({ $0.value > chain.number }) == true { return .audit }
        if tables.audit.reduce(0, { $0 + UInt64($1.value.bytes.count) }) != chain.byteCount { return .audit }
        if tables.events.lastKey.map({ $0.index > position.index }) == true { return .events }
        if machineVersion < Self.providersSince {
            if !tables.providers.isEmpty { return .providers }
            if !tables.spending.isEmpty { return .spending }
            if !tables.agents.isEmpty { return .agents }
            if !tables.deadLetters.isEmpty { return .deadLetters }
        }
        if machineVersion < Self.accessSince {
            if !tables.users.isEmpty { return .users }
            if !tables.credentials.isEmpty { return .credentials }
            if !tables.auditChain.isEmpty { return .auditChain }
        }
        if machineVersion < Self.learningSince, tables.examples.count + tables.feedback.count + tables.models.count > 0
        {
            return .examples
        }
        if machineVersion < Self.inputsSince, !tables.secrets.isEmpty { return .secrets }
        if machineVersion < Self.documentsSince, !tables.documents.isEmpty { return .documents }
        for (key, _) in tables.deletions.rows where machineVersion < Self.deletionSince || tables.tasks[key] != nil {
            return .deletions
        }
        return nil
    }
}

extension TaskRecord {
    /// Statuses and fields that apply relies on. Checked on what comes from outside.
    var isSound: Bool {
        guard let status = TaskStatus(rawValue: UInt8(truncatingIfNeeded: statusCode.rawValue)),
            statusCode.rawValue == Int(status.rawValue)
        else { return false }
        guard (1...10).contains(priority), attempt >= runAttempt, runAttempt >= 1, persistedRevision <= revision,
            UInt64(interruptions) + UInt64(sparedAttempts) <= UInt64(attempt - runAttempt) + 1
        else { return false }
        guard RouteCode.allCases.contains(routeCode), !hasLineage || lineage.isValid(.version1),

            jobs.allSatisfy({ $0.queue.utf8.count <= UInt8.max && (!$0.hasLease || $0.leaseID != nil) })
        else { return false }
        if status.isTerminal {
            guard jobs.isEmpty, routeCode == .node else { return false }
            return deadlineAt == 0 && cancelAt == 0 && resumeAt == 0 && reservedBytes == 0 && unmet.isEmpty
        }
        return (status == .cancelling) == (cancelAt != 0) && hasValidNode && evictAt == 0
    }
}

extension NodeRecord {
    var isSound: Bool { NodeStatus.allCases.contains { Int($0.rawValue) == statusCode.rawValue } }
}

extension TombstoneRecord {
    var isSound: Bool { TaskStatus.allCases.contains { Int($0.rawValue) == statusCode.rawValue } }
}

extension MemberRecord {
    var isSound: Bool {
        MemberRoleCode.allCases.contains(roleCode) && MemberRoleCode.allCases.contains(wantedCode)
            && wantedCode != .joining
    }
}

extension StepRecord {
    var isSound: Bool { StepStatus.allCases.contains { Int($0.rawValue) == statusCode.rawValue } }
}

extension EventRecord {
    var isSound: Bool { EventKind.allCases.contains { Int($0.rawValue) == kindCode.rawValue } }
}

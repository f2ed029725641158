import Raft
import Testing

@testable import ClusterState

/// What holds after every entry, whatever the entry was.
enum Invariants {
    static func check(_ state: ClusterState, _ context: @autoclosure () -> String) {
        let problems =
            indexProblems(state) + taskProblems(state) + waitingProblems(state) + tableProblems(state)
            + providerProblems(state) + versionProblems(state) + conversationProblems(state) + foldProblems(state)
        #expect(problems.isEmpty, "\(context()): \(problems.joined(separator: "; "))")
    }

    /// The indexes, computed from the tables anew.
    static func rebuilt(_ tables: Tables) -> Indexes {
        var indexes = Indexes()
        if let cluster = tables.cluster[SingleKey()] { indexes.clusterChanged(to: cluster) }
        for (key, row) in tables.nodes.rows { indexes.nodeChanged(NodeID(key.value), to: row.record) }
        for (key, row) in tables.idempotency.rows { indexes.idempotencyChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.tasks.rows { indexes.taskChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.tombstones.rows { indexes.tombstoneChanged(key, from: nil, to: row.record) }
        for (_, row) in tables.specs.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (key, row) in tables.specs.rows { indexes.sources.specChanged(key, to: row.record) }
        for (_, row) in tables.steps.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.results.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.uploads.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.checkpoints.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.streams.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.folds.rows { indexes.payloadsChanged(from: [], to: row.record.payloadParts) }
        for (_, row) in tables.events { indexes.eventAdded(byteCount: row.bytes.count) }
        for (key, row) in tables.providers.rows { indexes.providerChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.spending.rows { indexes.spendingChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.documents.rows { indexes.documentChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.deletions.rows { indexes.deletionChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.flows.rows { indexes.flowChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.deadLetters.rows { indexes.deadLetterChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.queues.rows { indexes.queueChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.budgets.rows { indexes.keptBudgetChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.reservations.rows { indexes.reservationChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.runningSpending.rows { indexes.runningSpendingChanged(key, from: nil, to: row.record) }
        for (key, row) in tables.replays.rows { indexes.replayChanged(key, from: nil, to: row.record) }
        for (key, _) in tables.work.rows {
            if case .release(let boot) = key.subject { indexes.releaseChanged(boot, isPending: true) }
        }
        indexConversations(of: tables, in: &indexes)
        return indexes
    }

    private static func indexProblems(_ state: ClusterState) -> [String] {
        let kept = state.indexes
        let right = rebuilt(state.tables.wrappedValue)
        var problems: [String] = []
        func compare(_ name: String, _ isEqual: Bool) { if !isEqual { problems.append("\(name) is off") } }
        compare("settings", kept.settings == right.settings && kept.machineVersion == right.machineVersion)
        compare("cluster", kept.generation == right.generation && kept.clusterID == right.clusterID)
        compare("created", kept.created.elementsEqual(right.created))
        compare("outbox", kept.outbox.elementsEqual(right.outbox))
        compare("queue", kept.queue.elementsEqual(right.queue))
        compare("to workers", kept.toWorkers.elementsEqual(right.toWorkers))
        compare("waiting jobs", kept.jobs.waiting.elementsEqual(right.jobs.waiting))
        compare("job classes", kept.jobs.waitingCounts.elementsEqual(right.jobs.waitingCounts) { $0 == $1 })
        compare("running jobs", kept.jobs.runningCounts.elementsEqual(right.jobs.runningCounts) { $0 == $1 })
        compare("kept budgets", kept.keptBudgets.elementsEqual(right.keptBudgets))
        compare("reservations", kept.reservations.entries.elementsEqual(right.reservations.entries))
        compare("reservation expiries", kept.timers.reservationExpiries.elementsEqual(right.timers.reservationExpiries))
        compare(
            "running spending", kept.timers.runningSpendingExpiries.elementsEqual(right.timers.runningSpendingExpiries))
        compare("waiting replays", kept.replays.waiting.elementsEqual(right.replays.waiting))
        compare("leased replays", kept.replays.leases.elementsEqual(right.replays.leases) { $0 == $1 })
        compare("replay expiries", kept.timers.replayExpiries.elementsEqual(right.timers.replayExpiries))
        compare("bound steps", kept.bindings.openSteps.elementsEqual(right.bindings.openSteps) { $0 == $1 })
        compare(
            "instructions", kept.bindings.instructionUses.elementsEqual(right.bindings.instructionUses) { $0 == $1 })
        compare("restoring", kept.restoring.elementsEqual(right.restoring))
        compare(
            "leases", kept.jobs.leases.elementsEqual(right.jobs.leases) { $0.key == $1.key && $0.value == $1.value })
        compare(
            "job counts", kept.jobs.counts.elementsEqual(right.jobs.counts) { $0.key == $1.key && $0.value == $1.value }
        )
        compare("job resumptions", kept.timers.jobResumptions.elementsEqual(right.timers.jobResumptions))
        compare("countdowns", kept.waits.countdowns.elementsEqual(right.waits.countdowns))
        compare("countdown limits", kept.waits.countdownLimits.elementsEqual(right.waits.countdownLimits))
        compare("elapsed deadlines", kept.waits.deadlines.elementsEqual(right.waits.deadlines))
        compare("timeouts", kept.waits.timeouts.elementsEqual(right.waits.timeouts))
        compare("descendants", kept.waits.descendants.elementsEqual(right.waits.descendants))
        compare("reserving", kept.waits.reserving.elementsEqual(right.waits.reserving))
        compare("key holders", kept.waits.keyHolders.elementsEqual(right.waits.keyHolders))
        compare("suspended steps", kept.waits.suspendedSteps == right.waits.suspendedSteps)
        compare("readers", kept.sources.readers.elementsEqual(right.sources.readers))
        compare("baselines", kept.sources.baselines.elementsEqual(right.sources.baselines) { $0 == $1 })
        compare("dependents", kept.dependents.elementsEqual(right.dependents))
        compare("assigned", kept.assigned.elementsEqual(right.assigned))
        compare("permit waits", kept.permitWaits.elementsEqual(right.permitWaits))
        compare(
            "permit holders",
            kept.permitHolders.elementsEqual(right.permitHolders) { $0.key == $1.key && $0.value == $1.value })
        compare("dead letters", kept.deadLetters.elementsEqual(right.deadLetters))
        compare("flows", kept.flows.elementsEqual(right.flows))
        compare("deadlines", kept.timers.deadlines.elementsEqual(right.timers.deadlines))
        compare("cancel timeouts", kept.timers.cancelTimeouts.elementsEqual(right.timers.cancelTimeouts))
        compare("idempotency", kept.timers.idempotencyExpiries.elementsEqual(right.timers.idempotencyExpiries))
        compare("evictions", kept.timers.evictions.elementsEqual(right.timers.evictions))
        compare("tombstones", kept.timers.tombstoneExpiries.elementsEqual(right.timers.tombstoneExpiries))
        compare("resumptions", kept.timers.resumptions.elementsEqual(right.timers.resumptions))
        compare("breakers", kept.timers.breakers.elementsEqual(right.timers.breakers))
        compare("spending", kept.spendingDays.elementsEqual(right.spendingDays))
        compare("document expiries", kept.timers.documentExpiries.elementsEqual(right.timers.documentExpiries))
        compare("document queues", kept.documents.queued.elementsEqual(right.documents.queued))
        compare("attachments", kept.documents.attachments.elementsEqual(right.documents.attachments))
        compare("deletions", kept.deletions.elementsEqual(right.deletions))
        compare("history", kept.documents.history.elementsEqual(right.documents.history))
        compare("document bytes", kept.documents.liveBytes == right.documents.liveBytes)
        compare("history bytes", kept.documents.historyBytes == right.documents.historyBytes)
        compare("loads", kept.loads == right.loads)
        compare("status counts", kept.statusCounts == right.statusCounts)
        compare("held", kept.heldCount == right.heldCount)
        compare("waiting", kept.waitingCount == right.waitingCount)
        compare("outbox bytes", kept.outboxBytes == right.outboxBytes)
        compare("finished bytes", kept.finishedBytes == right.finishedBytes)
        compare("user bytes", kept.userLoads.elementsEqual(right.userLoads) { $0 == $1 })
        compare("revoked", kept.revokedCount == right.revokedCount)
        compare("queue resumptions", kept.timers.queueResumptions.elementsEqual(right.timers.queueResumptions))
        compare("pinned bytes", kept.pinnedBytes == right.pinnedBytes)
        compare("retained bytes", kept.retainedBytes == right.retainedBytes)
        compare("reserved bytes", kept.reservedBytes == right.reservedBytes)
        compare(
            "payloads",
            kept.payloads.elementsEqual(right.payloads) { $0.key == $1.key && $0.value == $1.value })
        compare("event bytes", kept.eventBytes == right.eventBytes)
        for priority in UInt32(1)...10 {
            compare("queued", kept.queuedCount(ofPriority: priority) == kept.queue.count { $0.priority == priority })
        }
        return problems
    }

    /// Each task is in exactly one place, and its rows belong together.
    private static func taskProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        let queued = Set(state.indexes.queue.map(\.task) + state.indexes.toWorkers.map(\.task))
        let assigned = state.indexes.assigned.compactMap(\.task)
        let onNode = Set(assigned)
        let waiting = Set(state.indexes.dependents.compactMap(\.dependent))
        if onNode.count != assigned.count { problems.append("a task is on two nodes") }
        for (key, row) in state.tables.tasks.rows {
            let record = row.record
            let isWaiting =
                record.status == .pending && record.routeCode != .withWorkers
                && (record.held || !record.unmet.isEmpty || record.resumeAt != 0 || !record.awaitedPermit.isEmpty
                    || record.isRestoring || record.awaitsTurn || !record.revocation.isEmpty)
            let awaitsHistory = record.isFolded && record.isRunnable && record.routeCode == .node
            let places = [
                awaitsHistory, queued.contains(key), onNode.contains(key), isWaiting, record.status == .waitingApproval,
                record.status.isTerminal,
                record.routeCode == .withWorkers
                    && (!record.jobs.isEmpty || !record.suspensions.isEmpty || record.cancelAt != 0),
            ]
            if places.count(where: { $0 }) != 1 { problems.append("\(key) is in \(places)") }
            if waiting.contains(key) != !record.unmet.isEmpty { problems.append("\(key) waits for nothing") }
            if !record.revocation.isEmpty, record.isOnNode || !record.jobs.isEmpty {
                problems.append("\(key) runs although revoked")
            }
            if !record.isSound { problems.append("\(key) is unsound") }
            var bytes = Int(
                (state.tables.specs.rows[key]?.footprint ?? 0) + (state.tables.results.rows[key]?.footprint ?? 0))
            for (place, checkpoint) in state.checkpointRows(of: key, step: nil) {
                bytes += Int(checkpoint.footprint)
                let isSettled = state.currentStep(place.step, of: key, record)?.step.status.isSettled == true
                let isWritten = record.isRetained && !record.isResumable && !state.supportsRewrites
                if state.keepsJournal ? isWritten : record.status.isTerminal || isSettled {
                    problems.append("\(key) keeps a checkpoint of a step that has ended")
                }
            }
            if Set(record.jobs.map(\.step)).count != record.jobs.count { problems.append("\(key) offers a step twice") }
            for job in record.jobs {
                let status = state.currentStep(job.step, of: key, record)?.step.status
                let isResumed = status == .interrupted && !job.hasLease
                if job.claims > 0 && !isResumed ? status != .running : status?.isSettled == true {
                    problems.append("\(key) offers a step that is \(status?.name ?? "pending")")
                }
            }
            var completed: Set<UInt32> = []
            for (stepKey, step) in state.stepRows(of: key) {
                bytes += Int(step.footprint)
                if stepKey.attempt > record.attempt { problems.append("\(key) has a step of a later attempt") }
                if step.record.status == .running
                    && (step.record.nodeID == 0 ? record.status.isTerminal : !record.isOnNode)
                {
                    problems.append("\(key) runs a step on no node")
                }
                if step.record.status == .completed && stepKey.attempt >= record.runAttempt {
                    completed.insert(stepKey.step)
                }
            }
            if completed.count != Int(record.stepsCompleted) { problems.append("\(key) miscounts its steps") }
            bytes += Int(record.stream.storedBytes)
            for page in state.tables.folds[key]?.pages ?? [] { bytes += Int(page.foldedBytes) }
            if bytes != Int(record.storedBytes + record.foldedBytes) { problems.append("\(key) miscounts its bytes") }
            if record.persistedRevision > record.revision { problems.append("\(key) is persisted ahead") }
            if (record.evictAt != 0) != (record.isRetained && !state.hasUnfinishedDescendants(key)) {
                problems.append("\(key) has the wrong eviction")
            }
            let held =
                [state.tables.specs.rows[key]?.isPacked, state.tables.results.rows[key]?.isPacked]
                + state.stepRows(of: key).map { $0.value.isPacked }
            if record.isRetained, held.contains(false) { problems.append("\(key) takes more than it must") }
        }
        return problems
    }

    /// What waits without a node will come back: its timer or a person sees to that.
    private static func waitingProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        let paused = Set(state.indexes.timers.resumptions.map(\.subject))
        for (key, row) in state.tables.tasks.rows {
            let record = row.record
            if paused.contains(key) != (record.resumeAt != 0) { problems.append("\(key) pauses for ever") }
            let awaited = record.approvals.filter { $0.code == .awaited }.map(\.step)
            if record.status == .waitingApproval {
                if record.openApprovals.isEmpty { problems.append("\(key) waits for nobody") }
                if record.nodeID != 0 { problems.append("\(key) waits and has a node") }
            }
            for request in record.approvalWaits
            where record.status == .cancelling
                || state.currentStep(request.step, of: key, record)?.step.status != .running
            {
                problems.append("\(key) has the open request \(request.request) of a step that has ended")
            }
            for suspension in record.suspensions {
                let waits = suspension.names.compactMap { state.checkpoint($0, of: key, step: suspension.step)?.wait }
                if waits.count < suspension.names.count
                    || waits.contains(where: { state.outcome(of: $0, key, record, atWall: 0) != nil })
                {
                    problems.append("\(key) has missed the end of a wait")
                }
                if record.job(ofStep: suspension.step) != nil { problems.append("\(key) offers a suspended step") }
            }
            guard !record.approvals.isEmpty else { continue }
            let plan = state.spec(of: key).steps
            if Set(record.approvals.map(\.step)).count != record.approvals.count
                || !record.approvals.allSatisfy({ plan[Int($0.step)].requiresApproval || !$0.subject.isEmpty })
            {
                problems.append("\(key) asks for what it does not need")
            }
            if awaited.contains(where: { state.currentStep($0, of: key, record)?.step.status.isSettled == true }) {
                problems.append("\(key) asks about a step that has ended")
            }
        }
        for wait in state.indexes.permitWaits where state.indexes.holders(of: wait.permit) == 0 {
            problems.append("nobody will hand \(wait.permit) on")
        }
        return problems
    }

    private static func tableProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        if let table = state.inconsistentTable(plannedSteps: { state.tables.specs[$0]?.steps.count }) {
            problems.append("table \(table) is inconsistent")
        }
        for (key, _) in state.tables.outcomes.rows {
            let session = state.tables.sessions[key.session]
            let isForgotten = state.tables.work[WorkKey(.forget(key.session))] != nil
            if session == nil && !isForgotten { problems.append("an outcome outlives session \(key.session)") }
            if let session, key.sequence >= session.floor + state.limits.sessionWindow {
                problems.append("an outcome lies above the window")
            }
        }
        for (key, _) in state.tables.tombstones.rows where state.tables.tasks[key] != nil {
            problems.append("\(key) is dead and alive")
        }
        if state.tables.deadLetters.count > state.limits.deadLetters { problems.append("too many dead letters") }
        if state.tables.agents.count > state.agentTable.limit.capacity { problems.append("too many agents") }
        return problems
    }

    /// Who may call a provider is never in doubt, and no breaker stays as it is for want of a timer.
    private static func providerProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        for provider in state.providers {
            if !provider.record.isSound { problems.append("\(provider.id) is unsound") }
            if provider.breaker == .open, provider.dueAt == nil { problems.append("\(provider.id) is open for ever") }
            if provider.breaker == .halfOpen, provider.dueAt == nil, !provider.isDisabled {
                problems.append("nobody will probe \(provider.id)")
            }
            guard let probe = provider.probe else { continue }
            if provider.breaker != .halfOpen {
                problems.append("\(provider.id) is probed though \(provider.breaker.name)")
            }
            let node = state.node(probe.node)
            if node?.record.bootID != probe.boot.rawValue || node?.status == .left {
                problems.append("the probe of \(provider.id) is with a boot that is gone")
            }
        }
        let limits = state.limits
        if state.providers.count > limits.providers { problems.append("too many providers") }
        if state.providers.contains(where: { $0.record.keys.count > limits.keysPerProvider }) {
            problems.append("too many keys")
        }
        if state.tables.spending.count > limits.spendingRows { problems.append("too many who spend") }
        return problems
    }
}

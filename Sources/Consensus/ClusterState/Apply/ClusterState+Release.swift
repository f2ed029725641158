import Raft

/// A node is gone, or its process is another one now: its tasks go back (`design/state.md` 15, 17).
extension ClusterState {
    /// Takes back everything that a boot has. The first tasks go in this entry, the rest in the ones that follow; until
    /// then the boot counts as releasing: it gets nothing new, and what it still reports is fenced.
    /// - Parameters:
    ///   - sparing: the leader, whose death would cost more than another's; 0 if nobody knows it.
    ///   - lastSeen: what was assigned later the node has not begun; 0 if nobody knows.
    ///   - applied: the node has begun what was assigned up to this index.
    mutating func releaseTasks(
        of boot: SessionKey, nodeDied: Bool, sparing leader: UInt64 = 0, lastSeen: UInt64 = 0, applied: UInt64 = 0
    ) {
        guard firstAssigned(to: boot) != nil else { return }
        var work = WorkRecord()
        work.nodeDied = nodeDied
        work.sparedNodeID = leader
        work.lastSeenIndex = lastSeen
        work.appliedIndex = applied
        addWork(.release(boot), work)
    }

    func firstAssigned(to boot: SessionKey) -> TaskKey? {
        guard let first = indexes.assigned.first(from: AssignedKey(boot: boot, task: nil)), first.boot == boot
        else { return nil }
        return first.task
    }

    /// True when nothing is left to release.
    mutating func continueRelease(of boot: SessionKey, _ work: WorkRecord) -> Bool {
        while let key = firstAssigned(to: boot) {
            guard entry.movesLeft > 0 else { return false }
            entry.movesLeft -= 1
            release(key, work)
        }
        return true
    }

    mutating func release(_ key: TaskKey, _ work: WorkRecord) {
        guard var record = tables.tasks[key] else { preconditionFailure("the index names live tasks") }
        precondition(record.isOnNode, "the index names tasks that a node has")
        announceRelease(of: key, record)
        count { $0.releases += 1 }
        switch record.status {
        case .cancelling:
            terminate(&record, at: key, as: .cancelled)
        case .assigned:
            // It had not begun: no attempt was spent.
            removeUploads(of: key)
            requeue(&record, at: key)
        case .executing:
            interruptSteps(of: key, &record, onlyOfNode: true)
            removeUploads(of: key)
            if work.nodeDied, work.lastSeenIndex == 0 || record.epoch <= work.lastSeenIndex {
                countDeath(of: &record, applied: work.appliedIndex)
                record.sparedNodeID = work.sparedNodeID
            } else if machineVersion >= Self.silenceSince, record.usedAttempts > 0 {
                record.interruptions += 1
            }
            if let failure = endOfAttempts(record, allowed: spec(of: key).maxAttempts) {
                terminate(&record, at: key, as: .failed, failure: failure)
            } else {
                record.attempt += 1
                requeue(&record, at: key)
            }
        case .pending, .waitingApproval, .completed, .failed, .cancelled:
            preconditionFailure("no node has a task that is \(record.status.name)")
        }
    }

    /// Nodes that died before a step was completed did not die of the steps that are left.
    func forgiveDeaths(_ record: inout TaskRecord) {
        guard machineVersion >= Self.promptStepsSince else { return }
        record.sparedAttempts += min(record.nodeDeaths, record.usedAttempts)
        record.nodeDeaths = 0
        record.isFirstDeathUnconfirmed = false
        record.suspect = false
    }

    private mutating func countDeath(of record: inout TaskRecord, applied: UInt64) {
        // Later deaths need no such evidence, because the executor has committed `TaskStarted` by then.
        if record.nodeDeaths == 0, machineVersion >= Self.confirmedRestartSince {
            record.isFirstDeathUnconfirmed = record.epoch > applied
        }
        count { $0.nodeDeaths += 1 }
        record.nodeDeaths = record.nodeDeaths == .max ? .max : record.nodeDeaths + 1
        record.suspect = true
    }

    /// Why a task that lost its node does not get another one; nil if it does.
    private func endOfAttempts(_ record: TaskRecord, allowed: UInt32) -> Failure? {
        let settings = settings
        let deaths = Int(record.nodeDeaths) - (record.isFirstDeathUnconfirmed ? 1 : 0)
        if deaths >= settings.poisonNodeDeaths {
            return Failure(.poison, message: "\(deaths) nodes died while they ran this task")
        }
        if record.interruptions > limits.interruptionsPerStep * (record.stepsCompleted + 1) {
            return Failure(
                .maxAttempts, message: "\(record.interruptions) nodes fell silent or stopped while they ran this task")
        }
        return hasAttemptsLeft(record, allowed: allowed)
            ? nil : Failure(.maxAttempts, message: "\(record.usedAttempts) attempts lost their node")
    }

    func hasAttemptsLeft(_ record: TaskRecord, allowed: UInt32) -> Bool {
        record.usedAttempts < (allowed == 0 ? settings.defaultMaxAttempts : allowed) && record.attempt < .max
    }

    /// Takes a task from its node. Its place in the queue is the one that it had: what was served once is not sent to the end.
    mutating func requeue(_ record: inout TaskRecord, at key: TaskKey, as status: TaskStatus = .pending) {
        record.status = status
        record.nodeID = 0
        record.bootID = 0
        touch(&record)
        putTask(record, at: key)
    }
}

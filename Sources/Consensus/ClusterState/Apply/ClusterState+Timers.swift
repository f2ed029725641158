import Raft

/// Time passes by command only: the leader proposes TimersDue when `nextTimer` is due.
extension ClusterState {
    mutating func apply(_ command: TimersDue) -> Outcome {
        // The stamp of the entry rules: a proposer cannot run ahead of the cluster's clock.
        let time = min(ClusterTime(microseconds: command.timeMicroseconds), position.now)
        var fired: UInt64 = 0
        while fired < UInt64(limits.timersPerEntry), let next = indexes.timers.first, next.time <= time {
            fire(next.timer)
            fired += 1
        }
        while fired < UInt64(limits.timersPerEntry), let next = firstTimeout, next.wall <= entry.wallTime {
            timeOut(next.task)
            fired += 1
        }
        if fired > 0 { count { $0.timersFired += fired } }
        return .done(count: fired)
    }

    /// Part of every entry, because the first one after an outage would otherwise start these tasks.
    mutating func failOverdueTasks() {
        var fired: UInt64 = 0
        while fired < UInt64(limits.timersPerEntry), let key = firstOverdueTask {
            fire(.deadline(key))
            fired += 1
        }
        if fired > 0 { count { $0.timersFired += fired } }
    }

    private mutating func fire(_ timer: Timers.Timer) {
        let before = indexes.timers.count
        switch timer {
        case .deadline(let key) where spec(of: key).cancelsAtDeadline:
            var record = task(of: timer, key)
            cancelAtDeadline(&record, at: key)
        case .deadline(let key):
            var record = task(of: timer, key)
            if record.isOnNode { announceRelease(of: key, record) }
            recordTimeouts(of: key, record)
            terminate(&record, at: key, as: .failed, failure: Failure(.deadline))
        case .cancelTimeout(let key):
            var record = task(of: timer, key)
            if record.isOnNode { announceRelease(of: key, record) }
            terminate(&record, at: key, as: .cancelled)
        case .idempotencyExpiry(let key):
            removeIdempotency(key)
        case .eviction(let key):
            evict(key)
        case .tombstoneExpiry(let key):
            expireTombstone(key)
        case .breaker(let key):
            breakerIsDue(key)
        case .resumption(let key):
            var record = task(of: timer, key)
            record.resumeAt = 0
            putTask(record, at: key)
        case .jobResumption(let key):
            var record = task(of: timer, key)
            let due = record.jobResumeAt
            for place in record.jobs.indices where record.jobs[place].resumeAt == due {
                record.jobs[place].resumeAt = 0
                // A backoff is not time spent waiting for a worker.
                if supportsWorkerVersions { markOffered(&record.jobs[place]) }
            }
            putTask(record, at: key)
        case .queueResumption(let key):
            changeQueue(key) { $0.resumeAt = 0 }
        case .replayExpiry(let key):
            let expired = tables.replays[key]
            removeReplay(key)
            if let expired, expired.job.hasBacktest, expired.outcomeCode == .undecided { expireRun(expired) }
        case .reservationExpiry(let key):
            expireReservation(key)
        case .runningSpendingExpiry(let key):
            expireRunningSpending(key)
        case .credentialExpiry(let key):
            removeCredential(key)
        case .documentExpiry(let key):
            removeDocument(key)
        }
        precondition(
            indexes.timers.count <= before,
            "a timer that fires is gone; an eviction or a breaker may start one in its place")
    }

    private func task(of timer: Timers.Timer, _ key: TaskKey) -> TaskRecord {
        guard let record = tables.tasks[key] else { preconditionFailure("timer \(timer) of a task that is gone") }
        precondition(!record.status.isTerminal, "timer \(timer) of a task that ended")
        return record
    }
}

import Raft
import TextEncoding

/// Tasks that failed for a reason which somebody should look at: they are listed until they run again or are purged, also when the
/// task itself has left the state.
extension ClusterState {
    mutating func noteDeadLetter(_ key: TaskKey, _ record: TaskRecord, _ failure: Failure) {
        guard machineVersion >= Self.waitingSince, failure.reason?.isDeadLetter == true else { return }
        while tables.deadLetters.count >= limits.deadLetters, let oldest = surplusDeadLetter {
            removeDeadLetter(oldest.task)
        }
        let spec = spec(of: key)
        var letter = DeadLetterRecord()
        letter.failure = failure
        letter.failure.message = failure.message.cut(toBytes: limits.deadLetterTextBytes)
        letter.title = spec.title.cut(toBytes: limits.deadLetterTextBytes)
        letter.taskType = spec.taskType
        letter.createdBy = spec.createdBy
        letter.assignee = spec.assignee
        letter.team = spec.team
        letter.attempts = record.attempt - record.runAttempt + 1
        for step in steps(of: key) { letter.attempts = max(letter.attempts, step.record?.claims ?? 0) }
        letter.revision = currentRevision.rawValue
        letter.failedWall = entry.wallTime
        indexes.deadLetterChanged(key, from: tables.deadLetters[key], to: letter)
        tables.deadLetters.put(letter, at: key, &entry.changes)
    }

    mutating func removeDeadLetter(_ key: TaskKey) {
        guard let row = tables.deadLetters.remove(key, &entry.changes) else { return }
        indexes.deadLetterChanged(key, from: row.record, to: nil)
    }

    mutating func apply(_ command: DeadLetterPurged) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID), tables.deadLetters[key] != nil else {
            return .rejected(.noDeadLetter)
        }
        removeDeadLetter(key)
        return .done(count: 1)
    }

    /// A tenant's, the one that failed last first. Walks over all.
    public func deadLetters(tenant: String) -> [DeadLetterView] {
        let bound = TaskKey(beforeTasksOf: tenant)
        return indexes.deadLetters.compactMap { place in
            guard place.task.hasSameTenant(as: bound) else { return nil }
            return tables.deadLetters[place.task].map { DeadLetterView(key: place.task, record: $0) }
        }.reversed()
    }

    public func deadLetter(_ key: TaskKey) -> DeadLetterView? {
        tables.deadLetters[key].map { DeadLetterView(key: key, record: $0) }
    }
}

/// A task that failed for a reason which somebody should look at.
public struct DeadLetterView: Sendable {
    public let key: TaskKey
    public let record: DeadLetterRecord
}

extension FailureReason {
    /// The task itself may be sound: another run could end well, once somebody has looked.
    public var isDeadLetter: Bool {
        switch self {
        case .deadline, .maxAttempts, .poison, .outcomeUnknown: true
        case .agentsFailed, .dependencyFailed, .budget, .rejected, .internal, .diverged, .stateLost: false
        }
    }
}

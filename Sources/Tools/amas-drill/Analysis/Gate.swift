import RaftSimulation

/// What must never happen, in any drill and on any machine.
enum Gate: String, CaseIterable, Codable, Sendable {
    /// An acknowledged task is not found by a strong read, or is missing or unfinished in PostgreSQL; or a row is
    /// still missing after a failover of PostgreSQL.
    case lostAcknowledgements = "lost_acknowledgements"
    /// One idempotency key made two tasks, or a task has two results or two ends.
    case duplicateEffects = "duplicate_effects"
    /// A result was taken from a node that had lost the task.
    case unfencedResults = "unfenced_results"
    /// A strong read came from before what a client had already been told.
    case staleReads = "stale_reads"
    /// The answers about one task fit no order.
    case nonLinearizableKeys = "non_linearizable_keys"
    /// Two nodes had different states at one index.
    case hashMismatches = "hash_mismatches"
    /// A subscriber missed an event, or got it twice.
    case eventErrors = "event_errors"
    /// An open circuit breaker changed before its time.
    case breakerResets = "breaker_resets"
    /// A node trapped.
    case crashes

    /// Durations are rounded, and measured by another clock than timestamps.
    static let headStartToleranceSeconds = 0.25

    /// One line for each violation.
    func violations(in evidence: Evidence) -> [String] {
        let found: [String] =
            switch self {
            case .lostAcknowledgements: evidence.lostTasks + evidence.chats.compactMap(\.loss)
            case .duplicateEffects: evidence.duplicates + evidence.chats.compactMap(\.duplication)
            case .unfencedResults: evidence.unfencedResults
            case .staleReads: evidence.history.staleReads().map { "key \($0.key) was read at index \($0.index ?? 0)" }
            case .nonLinearizableKeys: evidence.history.keysWithoutOrder().map { "key \($0)" }
            case .hashMismatches: evidence.hashMismatches
            case .eventErrors: evidence.eventErrors
            case .breakerResets: []
            case .crashes: evidence.logLines.filter { $0.contains(/Fatal error|Precondition failed|Program crashed/) }
            }
        let reportedByFaults = evidence.journal.filter { $0.gate == self }.map(\.text)
        return (found + reportedByFaults).sorted()
    }
}

extension Evidence {
    private var acknowledgedWrites: [Operation] { operations.filter { $0.isWrite && $0.isAcknowledged } }

    fileprivate var lostTasks: [String] {
        var lost: [String: String] = [:]
        if let stored {
            let statuses = Dictionary(stored.map { ($0.taskId, $0.status) }) { first, _ in first }
            for write in acknowledgedWrites {
                guard let task = write.task else { continue }
                switch (write.kind, statuses[task]) {
                case (.create, _?), (.cancel, "cancelled"), (.submit, "completed"), (.submit, "failed"): break
                case (_, let status): lost[task] = "is \(status ?? "missing") in PostgreSQL after its \(write.kind)"
                }
            }
        }
        // A client knows the id of a task only from an acknowledgement.
        for operation in operations where operation.status == 404 {
            if let task = operation.task { lost[task] = "was not found" }
        }
        return lost.map { "\($0) \($1)" }
    }

    fileprivate var duplicates: [String] {
        let told = Dictionary(grouping: acknowledgedWrites, by: \.key).values.map { Set($0.compactMap(\.task)) }
        let written = Dictionary(grouping: stored ?? [], by: \.title).values.map { Set($0.map(\.taskId)) }
        return Set(told + written).filter { $0.count > 1 }.map {
            "one idempotency key created \($0.sorted().joined(separator: " and "))"
        }
            + (stored ?? []).filter { $0.endings > 1 || $0.results > 1 }
            .map { "\($0.taskId) has \($0.results) results and \($0.endings) terminal events" }
    }

    /// Work that began before its attempt did was done under an earlier assignment.
    fileprivate var unfencedResults: [String] {
        guard let stored, !clocksJumped else { return [] }
        return stored.filter { $0.headStartSeconds > Gate.headStartToleranceSeconds }
            .map { "the result of \($0.taskId) was started \($0.headStartSeconds.asMilliseconds) before its attempt" }
    }

    /// A node that differs repairs itself, so the hashes at the end do not tell everything.
    fileprivate var hashMismatches: [String] {
        let atEnd = Set(hashes.values).count > 1 ? [hashes.map { "\($0) \($1)" }.sorted().joined(separator: ", ")] : []
        return atEnd + logLines.filter { $0.contains("state hash mismatch") }
    }

    fileprivate var eventErrors: [String] {
        guard let events else { return [] }
        return events.missing(of: operations).map { "no event for \($0)" }
            + events.creations.filter { $0.value > 1 }.map { "\($1) events for \($0)" }
    }

    fileprivate var history: TaskHistory {
        TaskHistory(
            operations.compactMap { operation in
                let kind: TaskHistory.Request.Kind
                switch operation.kind {
                case .submit, .create: kind = .create
                case .cancel: kind = .cancel
                case .read: kind = .read
                case .chat: return nil
                }
                let isKnown = operation.isAcknowledged || (kind == .read && operation.status == 404)
                return TaskHistory.Request(
                    key: operation.key, kind: kind, calledAt: UInt64(operation.sent * 1e9),
                    returnedAt: isKnown ? UInt64(operation.ended * 1e9) : .max, status: operation.taskStatus,
                    index: operation.index)
            })
    }
}

package import APICore
package import ClusterState
package import Orchestration
import Secrets
import Storage
import SwiftProtobuf

/// A conversation, and the state that has its resident rows and their payloads.
package struct FoundConversation: Sendable {
    package let record: ConversationRecord
    package let state: ClusterState

    package init(_ record: ConversationRecord, in state: ClusterState) {
        self.record = record
        self.state = state
    }

    package var isLost: Bool { state.isLost(record) }
}

/// Reads conversations from the state, and from PostgreSQL what has left the state.
package struct ConversationReader: RequestHandler {
    static let notLoaded = Problem(Rejection.conversation(.notLoaded))
    private static let loadTimeout = Duration.seconds(3)
    private static let loadPoll = Duration.milliseconds(5)
    private static let turnsPerQuery = 1_000
    private static let turnPageBytes = 4 << 20

    package let context: APIContext
    /// Nil without PostgreSQL.
    let store: ConversationStore?

    package init(_ context: APIContext, journal: JournalRecorder) {
        self.context = context
        store = journal.conversations
    }

    package func find(
        _ name: ConversationName, tenant: String, in state: ClusterState
    ) async throws(Problem) -> FoundConversation? {
        let state = try await wait(from: state) { state in
            guard let record = state.conversation(named: name, tenant: tenant) else {
                return state.isConversationArchiveReady
            }
            return !state.awaitsLoad(record)
        }
        if let record = state.conversation(named: name, tenant: tenant) { return FoundConversation(record, in: state) }
        guard state.mayBeArchived(name, tenant: tenant) else { return nil }
        let copy = try await query(in: state) {
            try await $0.archived(ConversationDigest(name, tenant: tenant), in: state)
        }
        return state.judge(copy ?? ArchivedConversation(), named: name, tenant: tenant)
            .map { FoundConversation($0, in: state) }
    }

    /// Unlike `find`, it needs neither the load nor the key of the conversation.
    package func exists(_ name: ConversationName, tenant: String, in state: ClusterState) async throws(Problem) -> Bool
    {
        if state.conversation(named: name, tenant: tenant) != nil { return true }
        guard state.mayBeArchived(name, tenant: tenant) else { return false }
        let digest = ConversationDigest(name, tenant: tenant)
        if try await query(in: state, { try await $0.contains(digest, in: state) }) == true { return true }
        return try await find(name, tenant: tenant, in: state) != nil
    }

    /// A task's spec from PostgreSQL, with the key of the conversation that it descends from, unless that is deleted.
    package func restoringKey(in stored: TaskSpec, of state: ClusterState) async throws(Problem) -> TaskSpec {
        guard let digest = stored.digestOfConversation else { return stored }
        var name = state.nameOfConversation(incarnation: stored.lineage.conversation.incarnation)
        if name == nil, state.conversationArchive.epoch != 0 {
            let copy = try await query(in: state) { try await $0.archived(digest, in: state) }
            name = copy.flatMap { $0.hasHead ? $0.head.name : nil }
        }
        guard let name, ConversationDigest(name, tenant: Cluster.defaultTenant) == digest else { return stored }
        var spec = stored
        spec.lineage.conversation.key = name.key
        return spec
    }

    // MARK: Turns

    /// The newest first, without those whose tasks are deleted. A page may be short; only an empty one is the end.
    package func turns(
        of found: FoundConversation, from first: UInt64 = 1, before end: UInt64, limit: Int
    ) async throws(Problem) -> [TurnRecord] {
        let record = found.record
        var number = min(end, record.turnsEnd)
        var turns: [TurnRecord] = []
        var stored: ArraySlice<TurnRecord> = []
        var bytes = 0
        var queries = 0
        while number > first, turns.count < limit {
            number -= 1
            var turn = found.state.turn(UInt32(number), of: record)
            if turn == nil, number < record.firstResidentTurn {
                stored = stored.drop { $0.number > number }
                if stored.isEmpty {
                    guard bytes < Self.turnPageBytes || turns.isEmpty else { break }
                    // Further queries are mostly needed to pass deleted turns.
                    let count = queries == 0 ? min(limit - turns.count, Self.turnsPerQuery) : Self.turnsPerQuery
                    stored = try await storedTurns((first..<number + 1).suffix(count), of: found)[...]
                    bytes += stored.reduce(0) { $0 + $1.archivedBytes.count }
                    queries += 1
                }
                turn = stored.popFirst()?.closed(in: record)
            }
            if let turn, !found.state.isRemoved(turn) { turns.append(turn) }
        }
        return turns
    }

    /// At least one turn from the end of the range, without a gap. A turn that is known to be lost has only its number.
    private func storedTurns(_ numbers: Range<UInt64>, of found: FoundConversation) async throws(Problem)
        -> [TurnRecord]
    {
        let rows = try await query(in: found.state) {
            try await $0.turns(numbers, bytes: Self.turnPageBytes, of: found.record, in: found.state)
        }
        var remaining = (rows ?? [])[...]
        let lowest = remaining.last.map { UInt64($0.number) } ?? numbers.lowerBound
        var turns: [TurnRecord] = []
        for number in (lowest..<numbers.upperBound).reversed() {
            if remaining.first?.number == UInt32(number) {
                turns.append(remaining.removeFirst())
            } else if number < found.record.gaps.turnsEnd {
                turns.append(.with { $0.number = UInt32(number) })
            } else {
                throw try await missingRows(of: found)
            }
        }
        return turns
    }

    /// The last turns between the last committed one and this one, the oldest first.
    package func unfinishedTurns(of found: FoundConversation, before number: UInt32) async throws(Problem)
        -> [TurnRecord]
    {
        let numbers = found.record.uncommittedTurns(before: UInt64(number))
        var all: [TurnRecord] = []
        while true {
            let end = all.last.map { UInt64($0.number) } ?? numbers.upperBound
            let page = try await turns(of: found, from: numbers.lowerBound, before: end, limit: numbers.count)
            guard !page.isEmpty else { return all.reversed().filter { $0.status != nil && $0.takenBy.isEmpty } }
            for turn in page {
                all.append(try await Problem.reporting { try await found.state.loadCheckpoints(of: turn) })
            }
        }
    }

    /// Nil if the task is no turn, or its conversation is deleted. It does not wait for the load of an open turn.
    /// - Parameter expected: if set, a turn of another conversation is treated like no turn, and is not read.
    package func turn(
        of task: TaskKey, named expected: ConversationName? = nil, in state: ClusterState
    ) async throws(Problem) -> (conversation: FoundConversation, turn: TurnRecord)? {
        let wanted = expected.map { ConversationDigest($0, tenant: task.tenant) }
        if let (record, turn) = state.turn(of: task) {
            guard wanted == nil || wanted == record.digest else { return nil }
            return record.hasErasure || state.isRemoved(turn) ? nil : (FoundConversation(record, in: state), turn)
        }
        guard state.task(task)?.spec.isTurn != false, state.conversationArchive.epoch != 0 else { return nil }
        let place = try await query(in: state) { store -> (name: ConversationName, number: UInt64)? in
            guard let (digest, number) = try await store.place(ofTurn: task, in: state),
                wanted == nil || wanted == digest
            else { return nil }
            return (try await store.archived(digest, in: state).head.name, number)
        }
        guard case let (name, number)?? = place, let found = try await find(name, tenant: task.tenant, in: state),
            let turn = try await turns(of: found, from: number, before: number + 1, limit: 1).first, turn.task == task
        else { return nil }
        return (found, turn)
    }

    // MARK: History

    /// At least one item from the start of a range that is not empty.
    func items(_ numbers: Range<UInt64>, bytes: Int, of found: FoundConversation) async throws(Problem) -> [Payload] {
        let record = found.record
        guard numbers.lowerBound < record.firstResidentItem else {
            return numbers.compactMap { found.state.historyItem($0, of: record) }
        }
        let stored = numbers.clamped(to: 0..<record.firstResidentItem)
        let items = try await query(in: found.state) {
            try await $0.items(stored, bytes: bytes, of: record, in: found.state)
        }
        guard let items, !items.isEmpty else { throw try await missingRows(of: found) }
        return items
    }

    /// Rows are also missing after a deletion or a replacement of the history that this node had not applied yet.
    private func missingRows(of found: FoundConversation) async throws(Problem) -> Problem {
        let record = found.record
        let current = try await find(record.name, tenant: record.tenant, in: newest())?.record
        guard current?.incarnation == record.incarnation, current?.historyStart == record.historyStart else {
            return Problem(.storeUnavailable, "the conversation changed during the read; try again")
        }
        return Problem(Rejection.conversation(.stateLost))
    }

    // MARK: Sources

    func wait(from first: ClusterState, until isReady: (ClusterState) -> Bool) async throws(Problem) -> ClusterState {
        // PostgreSQL may have later turns, and nothing in the response would show that it is outdated.
        if RollbackRecord(in: first)?.stopsWork == true { throw Problem(.notReady, Cluster.rollbackReason) }
        var state = first
        let deadline = ContinuousClock.now + Self.loadTimeout
        while !isReady(state) {
            guard ContinuousClock.now < deadline, !Task.isCancelled else { throw Self.notLoaded }
            try? await Task.sleep(for: Self.loadPoll)
            state = cluster.state
        }
        return state
    }

    /// Nil if the cluster has no PostgreSQL.
    func query<Value: Sendable>(
        in state: ClusterState, _ body: @escaping @Sendable (ConversationStore) async throws -> Value
    ) async throws(Problem) -> Value? {
        guard let store else {
            guard state.conversationArchive.usesDatabase else { return nil }
            throw Problem(.storeUnavailable, "the conversation is in PostgreSQL, and this node has no postgres.url")
        }
        return try await Problem.offLoop {
            do {
                return try await body(store)
            } catch let error as StorageError {
                throw Problem(error)
            } catch let error as SecretError {
                throw Problem(
                    error.isLocal ? .notReady : .storeUnavailable, "the conversation cannot be decrypted: \(error)")
            }
        }
    }
}

import ClusterState
import FoundationEssentials
import SwiftProtobuf

/// PostgreSQL's tables of conversations, and the commands that the leader derives from them.
struct MockArchive {
    private(set) var mark: UInt64 = 0
    private var names: [ConversationDigest: ArchivedConversation] = [:]
    /// By incarnation and number.
    private var turns: [UInt64: [UInt64: TurnRecord]] = [:]
    private var items: [UInt64: [UInt64: Payload]] = [:]

    func opening(_ state: ClusterState) -> Command.OneOf_Body {
        .conversationArchiveOpened(state.conversationArchiveOpening(at: mark))
    }

    /// Writes a batch and returns its report, or returns the opening that has to come first.
    mutating func write(_ state: ClusterState) -> Command.OneOf_Body {
        let archive = state.conversationArchive
        guard state.isConversationArchiveReady, archive.usesDatabase, mark == archive.through else {
            return opening(state)
        }
        var batch = state.conversationBatch()
        mark = batch.mark
        for (digest, tombstone) in batch.ends where names[digest]?.incarnation ?? 0 < tombstone.incarnation {
            names[digest] = copy(of: tombstone.incarnation)
        }
        for (place, part) in batch.parts.enumerated() {
            var head = part.record
            for (number, value) in part.items { items[head.incarnation, default: [:]][number] = Self.inlined(value) }
            for var turn in part.turns {
                turn.packUser = ""
                turn.clearFolded()
                turn.message = Self.inlined(turn.message)
                for index in turn.checkpoints.indices {
                    turn.checkpoints[index].value = Self.inlined(turn.checkpoints[index].value)
                }
                turns[head.incarnation, default: [:]][UInt64(turn.number)] = turn
            }
            guard part.stored.includesHead else { continue }
            head.state = Self.inlined(head.state)
            names[head.digest] = copy(of: head.incarnation)
            names[head.digest]?.head = head
            if head.progress.needsCheck { batch.parts[place].stored.gaps = gaps(of: head) }
        }
        return .conversationsStored(batch.stored)
    }

    /// Nil if it lacks a batch that the state relies on.
    func load(_ waiting: ConversationRecord, in state: ClusterState, rows: Int = 2) -> ConversationLoaded? {
        guard mark >= state.conversationArchive.through else { return nil }
        var command = ConversationLoaded()
        command.incarnation = waiting.incarnation
        command.epoch = state.conversationArchive.epoch
        command.readThrough = mark
        command.archived = names[waiting.digest] ?? ArchivedConversation()
        let head = command.archived.head
        for number in ((head.gaps.items.last?.end ?? head.historyStart)..<head.historyEnd).reversed().prefix(rows) {
            guard let item = items[head.incarnation]?[number] else { break }
            command.items.insert(item, at: 0)
        }
        for number in head.uncommittedTurns(before: head.turnsEnd).reversed().prefix(rows) {
            guard let turn = turn(number, of: head) else { break }
            command.turns.append(turn)
        }
        return command
    }

    func turn(_ number: UInt64, of record: ConversationRecord) -> TurnRecord? { turns[record.incarnation]?[number] }

    /// The digests of the items, as a worker would read them. Nil if that read would fail.
    func history(of record: ConversationRecord, in state: ClusterState) -> [Data]? {
        let readable = mark >= state.conversationArchive.through ? items[record.incarnation] : nil
        let found = (0..<record.historyLength).compactMap { position -> Data? in
            let number = record.itemNumbers(from: position).lowerBound
            return (state.historyItem(number, of: record) ?? readable?[number])?.sha256
        }
        return found.count == record.historyLength ? found : nil
    }

    private func gaps(of record: ConversationRecord) -> ConversationGaps {
        var gaps = ConversationGaps()
        for number in 1..<record.firstResidentTurn where turn(number, of: record) == nil { gaps.turnsEnd = number + 1 }
        for number in stride(from: record.historyStart, to: record.firstResidentItem, by: 1) {
            guard items[record.incarnation]?[number] == nil else { continue }
            if gaps.items.last?.end != number { gaps.items.append(.with { $0.start = number }) }
            gaps.items[gaps.items.count - 1].end = number + 1
        }
        return gaps
    }

    private func copy(of incarnation: UInt64) -> ArchivedConversation {
        var copy = ArchivedConversation()
        copy.mark = mark
        copy.incarnation = incarnation
        return copy
    }

    /// Apply never reads the bytes, and tests compare the digests.
    private static func inlined(_ payload: Payload) -> Payload {
        guard case .reference(let reference) = payload.content else { return payload }
        var whole = payload
        whole.inline = Data(count: Int(reference.storedLength))
        return whole
    }
}

extension Cluster {
    /// Does the leader's work until PostgreSQL has everything and no conversation waits for it.
    mutating func settle(with archive: inout MockArchive) throws {
        for _ in 0..<100 {
            try fireAllTimers()
            try propose(archive.write(state))
            try fireAllTimers()
            for waiting in state.conversationsToLoad {
                if let command = archive.load(waiting, in: state) { try propose(.conversationLoaded(command)) }
            }
            try fireAllTimers()
            if state.unsavedConversationCount + state.loadingConversationCount == 0 { return }
        }
        throw Unsettled()
    }

    private struct Unsettled: Error {}

    /// Accepts the state of a conversation that is in the state.
    mutating func acceptLoss(of record: ConversationRecord) throws {
        var command = ConversationLossAccepted()
        command.name = record.name
        command.incarnation = record.incarnation
        try request(.conversationLossAccepted(command))
    }
}

import FoundationEssentials
import SwiftProtobuf

/// What PostgreSQL lacks of some conversations, for one transaction. Its payloads are those of the state.
public struct ConversationBatch: Sendable {
    public struct Part: Sendable {
        public let record: ConversationRecord
        /// A deleted turn has only its number, so that PostgreSQL can tell it from a missing one.
        public fileprivate(set) var turns: [TurnRecord] = []
        public fileprivate(set) var items: [(number: UInt64, value: Payload)] = []
        public var stored = StoredConversation()
        fileprivate var bytes: UInt64 = 0
    }

    public let archive: ConversationArchiveRecord
    public let mark: UInt64
    public var parts: [Part] = []
    public fileprivate(set) var ends: [(digest: ConversationDigest, tombstone: ConversationTombstone)] = []
    /// Whether more was waiting than fits.
    public fileprivate(set) var isFull = false

    /// The command to propose once PostgreSQL has committed the batch.
    public var stored: ConversationsStored {
        var command = ConversationsStored()
        command.epoch = archive.epoch
        command.mark = mark
        command.conversations = parts.map(\.stored)
        command.ends = ends.map { digest, tombstone in
            var end = StoredConversationEnd()
            end.nameDigest = Data(digest.bytes)
            end.incarnation = tombstone.incarnation
            return end
        }
        return command
    }
}

extension ClusterState {
    /// The changed and the deleted conversations that wait for PostgreSQL.
    public var unsavedConversationCount: Int {
        indexes.conversations.archive.unsaved.entries.count + indexes.conversations.archive.unsavedEnds.entries.count
    }

    public func conversationBatch() -> ConversationBatch {
        let index = indexes.conversations.archive
        var batch = ConversationBatch(archive: conversationArchive, mark: revision.rawValue)
        batch.ends = index.unsavedEnds.entries.prefix(ConversationLimits.conversationsPerBatch).compactMap { entry in
            tables.conversationTombstones[entry.subject].map { (entry.subject, $0) }
        }
        var bytes: UInt64 = 0
        for entry in index.unsaved.entries.prefix(ConversationLimits.conversationsPerBatch) {
            guard bytes < ConversationLimits.batchBytes else { break }
            let part = unsavedPart(of: indexedConversation(entry.subject))
            bytes += part.bytes
            batch.parts.append(part)
        }
        batch.isFull = batch.ends.count + batch.parts.count(where: \.stored.includesHead) < unsavedConversationCount
        return batch
    }

    private func unsavedPart(of record: ConversationRecord) -> ConversationBatch.Part {
        let progress = record.progress
        var part = ConversationBatch.Part(record: record)
        part.bytes = record.state.length
        var item = max(progress.itemsEnd, record.historyStart)
        while part.bytes < ConversationLimits.batchBytes, let value = historyItem(item, of: record) {
            part.items.append((item, value))
            part.bytes += value.length + ConversationLimits.rowOverheadBytes
            item += 1
        }
        var number = progress.turnsEnd
        let end = min(record.turnsEnd, number + ConversationLimits.batchRows)
        while number < end, part.bytes < ConversationLimits.batchBytes {
            if let row = tables.turns.rows[ConversationRowKey(record.incarnation, number)] {
                let turn = row.record
                if progress.headMark == 0 || turn.changedRevision > progress.headMark {
                    part.turns.append(turn)
                    part.bytes += row.footprint
                }
            } else if number >= record.firstResidentTurn {
                part.turns.append(.with { $0.number = UInt32(number) })
            }
            part.bytes += ConversationLimits.rowOverheadBytes
            number += 1
        }
        part.stored.incarnation = record.incarnation
        part.stored.turnsEnd = number
        part.stored.itemsEnd = item
        part.stored.includesHead = number == record.turnsEnd && item == record.historyEnd
        return part
    }

    /// The turn with the bytes of its payloads in it. Blocks on the disk.
    public func inlined(_ turn: TurnRecord) throws(PayloadError) -> TurnRecord {
        var turn = try withCheckpoints(turn)
        turn.packUser = ""
        turn.message = try inlined(turn.message)
        for place in turn.checkpoints.indices {
            turn.checkpoints[place].value = try inlined(turn.checkpoints[place].value)
        }
        return turn
    }
}

/// A part of a conversation as PostgreSQL has it. The encodings are a stored format.
public protocol ArchivedRow {
    var archivedBytes: [UInt8] { get }
    init?(archivedBytes: [UInt8])
}

extension ConversationRecord: ArchivedRow {
    /// Without the state, which has its own row so that a list does not read it.
    public var archivedBytes: [UInt8] {
        var head = self
        head.clearState()
        return CanonicalEncoder.bytes(of: head)
    }

    public init?(archivedBytes: [UInt8]) {
        guard let head: Self = CanonicalDecoder.read(archivedBytes[...]), head.hasValidHistory else { return nil }
        self = head
    }
}

extension TurnRecord: ArchivedRow {
    public var archivedBytes: [UInt8] { CanonicalEncoder.bytes(of: self) }

    public init?(archivedBytes: [UInt8]) {
        guard let value: Self = CanonicalDecoder.read(archivedBytes[...]) else { return nil }
        self = value
    }
}

extension Payload: ArchivedRow {
    public var archivedBytes: [UInt8] { CanonicalEncoder.bytes(of: self) }

    public init?(archivedBytes: [UInt8]) {
        guard let value: Self = CanonicalDecoder.read(archivedBytes[...]) else { return nil }
        self = value
    }
}

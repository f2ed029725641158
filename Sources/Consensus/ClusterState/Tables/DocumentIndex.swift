import FoundationEssentials
import Raft
import SwiftProtobuf

/// The order and the size of the documents.
struct DocumentIndex: Sendable {
    struct Place: Comparable, Sendable {
        /// The tenant and the queue's name.
        var queue: BytesKey
        var dueWall: UInt64
        var document: BytesKey

        static func < (left: Place, right: Place) -> Bool {
            (left.queue, left.dueWall, left.document) < (right.queue, right.dueWall, right.document)
        }
    }

    /// A document that is deleted with its task.
    struct Attachment: Comparable, Sendable {
        var task: TaskKey
        var document: BytesKey

        static func < (left: Attachment, right: Attachment) -> Bool {
            (left.task, left.document) < (right.task, right.document)
        }
    }

    /// What a document costs in memory besides its content.
    private static let overheadBytes: UInt64 = 256

    private(set) var queued = OrderedSet<Place>()
    private(set) var attachments = OrderedSet<Attachment>()
    /// By expiry.
    private(set) var history = OrderedSet<Due<BytesKey>>()
    private(set) var historyBytes: UInt64 = 0
    /// The size of the documents that are not history.
    private(set) var liveBytes: UInt64 = 0
    /// The part of `liveBytes` that the events, deliveries and receipts of each integration take, by its ID.
    private(set) var integrationBytes = OrderedMap<BytesKey, UInt64>()

    mutating func insert(_ record: DocumentRecord, at key: BytesKey) {
        if let place = Self.place(of: record, key) { queued.insert(place) }
        for attachment in Self.attachments(of: record, key) { attachments.insert(attachment) }
        guard record.isHistory else {
            let size: UInt64 = Self.size(of: record, key)
            liveBytes += size
            if let id = Self.integration(of: record, key) {
                integrationBytes.updateValue((integrationBytes[id] ?? 0) + size, forKey: id)
            }
            return
        }
        history.insert(Due(time: ClusterTime(microseconds: record.expiresAt), subject: key))
        historyBytes += Self.size(of: record, key)
    }

    mutating func remove(_ record: DocumentRecord, at key: BytesKey) {
        if let place = Self.place(of: record, key) { queued.remove(place) }
        for attachment in Self.attachments(of: record, key) { attachments.remove(attachment) }
        guard record.isHistory else {
            let size: UInt64 = Self.size(of: record, key)
            liveBytes -= size
            if let id = Self.integration(of: record, key), let held = integrationBytes.removeValue(forKey: id),
                held > size
            {
                integrationBytes.updateValue(held - size, forKey: id)
            }
            return
        }
        history.remove(Due(time: ClusterTime(microseconds: record.expiresAt), subject: key))
        historyBytes -= Self.size(of: record, key)
    }

    private static func place(of record: DocumentRecord, _ key: BytesKey) -> Place? {
        guard !record.queue.isEmpty, let tenant = key.tenantAndName?.tenant else { return nil }
        return Place(queue: BytesKey([tenant.utf8, record.queue.utf8]), dueWall: record.queueOrder, document: key)
    }

    private static func attachments(of record: DocumentRecord, _ key: BytesKey) -> [Attachment] {
        guard let tenant = key.tenantAndName?.tenant, let name = key.documentName else { return [] }
        let id: String? =
            switch name.collection {
            case DocumentName.delivery: record.tags.dropFirst(DocumentName.deliveryTaskTag).first
            case DocumentName.event: StoredDocument(id: name.id, record: record).taskEvent?.taskID
            case DocumentName.start, DocumentName.orphanedScorer: name.id
            case DocumentName.comparison: record.tags.first
            default: nil
            }
        let ids = record.taskIds + [id].compactMap(\.self)
        return ids.compactMap { TaskKey(tenant: tenant, id: $0) }.map { Attachment(task: $0, document: key) }
    }

    private static func integration(of record: DocumentRecord, _ key: BytesKey) -> BytesKey? {
        guard let name = key.documentName else { return nil }
        let id: String? =
            switch name.collection {
            case DocumentName.delivery:
                record.tags.dropFirst(DocumentName.deliveryUserTag).first
                    ?? record.tags.dropFirst(DocumentName.deliveryIntegrationTag).first
            case DocumentName.event: DocumentName.source(ofEvent: name.id)
            case DocumentName.receipt: record.tags.first
            default: nil
            }
        return id.map { BytesKey([], prefix: Array($0.utf8)) }
    }

    private static func size(of record: DocumentRecord, _ key: BytesKey) -> UInt64 {
        UInt64(key.bytes.count + record.body.count + record.taskEvent.count + record.automation.context.count)
            + overheadBytes
    }
}

extension BytesKey {
    /// The collection and ID in a document's key; nil if the key has another form.
    var documentName: (collection: String, id: String)? {
        guard bytes.count >= 2 else { return nil }
        let rest = bytes.dropFirst(2 + (Int(bytes[0]) << 8 | Int(bytes[1])))
        return BytesKey(bytes: rest)?.tenantAndName.map { ($0.tenant, $0.name) }
    }
}

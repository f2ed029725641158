import FoundationEssentials
import SwiftProtobuf

public struct StoredDocument: Sendable {
    public let id: String
    public let record: DocumentRecord

    /// Nil unless apply wrote the document for a task event.
    public var taskEvent: EventRecord? {
        record.taskEvent.isEmpty
            ? nil : (try? EventRecord(serializedBytes: record.taskEvent)).flatMap { $0.isSound ? $0 : nil }
    }
}

extension ClusterState {
    public func document(_ tenant: String, _ collection: String, _ id: String) -> StoredDocument? {
        guard id.utf8.count <= limits.documentNameBytes else { return nil }
        return tables.documents[documentKey(tenant, collection, id)].map {
            StoredDocument(id: id, record: $0.adjusted(toTotalSetback: totalClockSetback))
        }
    }

    /// Sorted by ID.
    public func documents(_ tenant: String, _ collection: String, prefix: String = "") -> some Sequence<StoredDocument>
    {
        let (start, head) = (documentKey(tenant, collection, prefix), documentKey(tenant, collection, "").bytes.count)
        let setback = totalClockSetback
        return tables.documents.rows.from(start).lazy.prefix { $0.key.bytes.starts(with: start.bytes) }.map {
            StoredDocument(
                id: String(decoding: $0.key.bytes.dropFirst(head), as: UTF8.self),
                record: $0.value.record.adjusted(toTotalSetback: setback))
        }
    }

    /// The earliest due first.
    public func documents(_ tenant: String, in queue: String) -> some Sequence<StoredDocument> {
        let (start, table) = (Self.start(of: BytesKey([tenant.utf8, queue.utf8])), tables.documents)
        let setback = totalClockSetback
        return indexes.documents.queued.from(start).lazy.prefix { $0.queue == start.queue }.compactMap { place in
            table[place.document].map {
                StoredDocument(id: place.document.documentName?.id ?? "", record: $0.adjusted(toTotalSetback: setback))
            }
        }
    }

    public func hasDocuments(_ tenant: String, in queue: String) -> Bool {
        let start = Self.start(of: BytesKey([tenant.utf8, queue.utf8]))
        return indexes.documents.queued.first(from: start)?.queue == start.queue
    }

    /// The names of the queues that have documents.
    public func queues(_ tenant: String) -> [String] {
        var (names, key) = ([String](), BytesKey([tenant.utf8, "".utf8]))
        while let next = indexes.documents.queued.first(from: Self.start(of: key))?.queue,
            let (owner, name) = next.tenantAndName, Bytes.equal(owner, tenant)
        {
            names.append(name)
            key = BytesKey([], prefix: next.bytes + [0])
        }
        return names
    }

    /// The size of the documents that are not history, and its limit.
    public var documentBytes: (used: UInt64, limit: UInt64) { (indexes.documents.liveBytes, limits.liveDocumentBytes) }

    private static func start(of queue: BytesKey) -> DocumentIndex.Place {
        DocumentIndex.Place(queue: queue, dueWall: 0, document: BytesKey([]))
    }
}

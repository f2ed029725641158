import ClusterState
import FoundationEssentials
import SwiftProtobuf

/// The collections of documents. Their names, and the JSON of their bodies, are stored formats.
enum DocumentKind: String {
    case integration, rule, schedule, delivery, event, start, status
    /// By `COLLECTION/NAME`: the ID of an integration, rule or schedule.
    case name
    /// Proof that a webhook was received or a delivery was created.
    case receipt
    /// By `RULE/KIND`: makes apply keep task events of that kind.
    case watch
}

/// Changes to documents that take effect together or not at all.
struct Transaction: Sendable {
    enum Condition {
        case none
        case absent
        case unchanged(UInt64)

        /// The document is still as it was read, or still absent.
        static func `as`(_ document: StoredDocument?) -> Condition { .unchanged(document?.record.revision ?? 0) }
    }

    var command = DocumentsChanged()

    mutating func put(
        _ record: DocumentRecord, in collection: DocumentKind, _ id: String, if condition: Condition = .none,
        lifetime: Duration = .zero
    ) {
        var change = Self.change(collection, id, condition)
        (change.record, change.lifetimeMilliseconds) = (record, UInt64(max(0, lifetime / .milliseconds(1))))
        command.changes.append(change)
    }

    mutating func remove(_ collection: DocumentKind, _ id: String, if condition: Condition = .none) {
        command.changes.append(Self.change(collection, id, condition))
    }

    mutating func require(_ collection: DocumentKind, _ id: String, _ condition: Condition) {
        var change = Self.change(collection, id, condition)
        change.onlyChecks = true
        command.changes.append(change)
    }

    mutating func requireRunning() { require(.status, DocumentName.pause, .absent) }

    private static func change(_ collection: DocumentKind, _ id: String, _ condition: Condition) -> DocumentChange {
        var change = DocumentChange()
        (change.collection, change.id) = (collection.rawValue, id)
        switch condition {
        case .none: break
        case .absent: change.isConditional = true
        case .unchanged(let revision): (change.isConditional, change.observedRevision) = (true, revision)
        }
        return change
    }
}

extension DocumentRecord {
    init(_ body: some Encodable, tags: [String] = [], queue: String = "", due: Wall = 0) {
        self.init()
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let bytes = try? encoder.encode(body) else { preconditionFailure("documents hold only finite numbers") }
        (self.body, self.tags, self.queue, dueWall) = (bytes, tags, queue, due)
    }
}

extension StoredDocument {
    func decoded<Body: Decodable>(_ type: Body.Type = Body.self) -> Body? {
        try? JSONDecoder().decode(type, from: record.body)
    }
}

extension ClusterState {
    func document(_ collection: DocumentKind, _ id: String) -> StoredDocument? {
        document(tenant, collection.rawValue, id)
    }

    func documents(_ collection: DocumentKind, prefix: String = "") -> some Sequence<StoredDocument> {
        documents(tenant, collection.rawValue, prefix: prefix)
    }

    var isPaused: Bool { document(.status, DocumentName.pause) != nil }
}

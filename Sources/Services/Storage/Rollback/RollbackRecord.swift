public import ClusterState
import FoundationEssentials
import JSON
import Raft
import SwiftProtobuf

/// What the cluster knows about a rollback of its data directories (`design/storage.md`).
///
/// It is a document of the replicated state, so it outlasts restarts and reaches every node. A cluster whose leader
/// could compare the log with PostgreSQL, and found nothing, has none.
public struct RollbackRecord: Equatable, Sendable {
    public enum Status: String, Sendable {
        /// PostgreSQL was unreachable. A leader that does not know this record may write to it in a later term.
        case unchecked
        /// PostgreSQL was unreachable, and no leader writes to it before this record is removed.
        case uncheckedInAllTerms = "unchecked_in_all_terms"
        /// PostgreSQL has changes that the log lacks.
        case detected
        /// The log is adopting those changes.
        case accepting
        /// The cluster continues in a new generation.
        case accepted
    }

    public static let tenant = "default"
    private static let collection = "rollback"
    private static let id = "check"
    /// The leader needs an accepted record only until it has compared the conversations and written the history.
    private static let acceptedMilliseconds: UInt64 = 86_400_000

    public var status: Status
    /// Nothing that PostgreSQL has after this revision was written from this log.
    public var sharedThrough: Revision
    /// The generation in which the record applies. A backup may carry it into another one.
    public var generation: UInt16
    /// The term in which it was proposed.
    public var term: UInt64

    public init(_ status: Status, sharedThrough: Revision, generation: UInt16, term: UInt64) {
        self.status = status
        self.sharedThrough = sharedThrough
        self.generation = generation
        self.term = term
    }

    /// Returns nil unless the state has a record that applies to it.
    public init?(in state: ClusterState) {
        guard let document = Self.document(in: state), let body = JSONValue.read([UInt8](document.record.body)),
            let status = body["status"]?.stringValue.flatMap({ Status(rawValue: $0) }),
            let sharedThrough = body["shared_through"]?.stringValue.flatMap({ UInt64($0) }),
            let generation = body["generation"]?.stringValue.flatMap({ UInt16($0) }),
            let term = body["term"]?.stringValue.flatMap({ UInt64($0) })
        else { return nil }
        // An acceptance names its new generation before the log has raised it.
        guard generation == state.generation || status == .accepting && generation > state.generation else {
            return nil
        }
        self.init(status, sharedThrough: Revision(rawValue: sharedThrough), generation: generation, term: term)
    }

    /// Whether the cluster starts no work.
    public var stopsWork: Bool { status == .detected || status == .accepting }

    /// Where the log parted from PostgreSQL's history, if the state's generation began with an accepted rollback.
    public static func acceptedFork(in state: ClusterState) -> Revision? {
        guard let record = RollbackRecord(in: state), record.status == .accepted else { return nil }
        return record.sharedThrough
    }

    /// Whether the state has a record of another generation.
    public static func isOutdated(in state: ClusterState) -> Bool {
        document(in: state) != nil && RollbackRecord(in: state) == nil
    }

    /// The command that stores a record, or removes it. Apply rejects it if the record has changed since `state`.
    public static func command(storing record: RollbackRecord?, in state: ClusterState) -> DocumentsChanged {
        var change = DocumentChange()
        change.collection = collection
        change.id = id
        change.isConditional = true
        change.observedRevision = document(in: state)?.record.revision ?? 0
        if let record {
            change.record.body = Data(record.encoded)
            if record.status == .accepted { change.lifetimeMilliseconds = acceptedMilliseconds }
        }
        return .with { $0.changes = [change] }
    }

    private static func document(in state: ClusterState) -> StoredDocument? { state.document(tenant, collection, id) }

    /// This is a stored format.
    private var encoded: [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("status", status.rawValue)
                json.field("shared_through", String(sharedThrough.rawValue))
                json.field("generation", String(generation))
                json.field("term", String(term))
            }
        }
    }
}

extension ArchivedConversation {
    /// Lets this copy replace a restored record if it has changed since the fork of an accepted rollback. The revisions
    /// of the two histories are not comparable from there on, and only PostgreSQL has the turns of its own.
    public mutating func supersedeIfForked(_ restored: ConversationRecord, in state: ClusterState) {
        guard hasHead, restored.load.code == .restored, let fork = RollbackRecord.acceptedFork(in: state) else {
            return
        }
        let changed = Revision(rawValue: head.changedRevision)
        guard changed > fork, changed.generation < state.generation else { return }
        head.changedRevision = max(head.changedRevision, restored.changedRevision + 1)
    }
}

import FoundationEssentials
import Raft
import SwiftProtobuf

/// Keeps a customer's new work out while the leader erases its data (`design/conversations.md`).
extension ClusterState {
    private static let runningErasures = 1_000
    private static let erasureReportMilliseconds: UInt64 = 60 * 60 * 1_000

    public func isErasing(_ customer: Customer, tenant: String) -> Bool {
        erasure(of: customer, in: DocumentName.erasure, tenant: tenant) != nil
    }

    /// The running erasure, or else the last one for as long as its report is kept.
    public func erasure(of customer: Customer, tenant: String) -> CustomerErasure? {
        erasure(of: customer, in: DocumentName.erasure, tenant: tenant)
            ?? erasure(of: customer, in: DocumentName.erasureReport, tenant: tenant)
    }

    public func hasRunningErasures(tenant: String) -> Bool {
        hasDigestKey && documents(tenant, DocumentName.erasure).contains { _ in true }
    }

    public func runningErasures(tenant: String) -> [CustomerErasure] {
        documents(tenant, DocumentName.erasure).compactMap { try? CustomerErasure(serializedBytes: $0.record.body) }
    }

    private func erasure(of customer: Customer, in collection: String, tenant: String) -> CustomerErasure? {
        keyedDigest(of: customer, tenant: tenant).flatMap { document(tenant, collection, $0) }
            .flatMap { try? CustomerErasure(serializedBytes: $0.record.body) }
    }

    func erasureRejection(of spec: TaskSpec) -> Rejection? {
        spec.hasCustomer && isErasing(spec.customer, tenant: entry.tenant) ? .conversation(.customerErasing) : nil
    }

    mutating func apply(_ command: CustomerErasureStarted) -> Outcome {
        guard command.customer.isValid(limits), let id = keyedDigest(of: command.customer, tenant: entry.tenant) else {
            return .rejected(.invalid(field: "customer"))
        }
        guard (1...limits.principalBytes).contains(command.requestedBy.utf8.count) else {
            return .rejected(.invalid(field: "requested_by"))
        }
        guard !isErasing(command.customer, tenant: entry.tenant) else { return .done(count: 0) }
        guard documents(entry.tenant, DocumentName.erasure).count(where: { _ in true }) < Self.runningErasures else {
            return .rejected(.overloaded(retryAfterSeconds: limits.overloadRetrySeconds))
        }
        var erasure = CustomerErasure()
        erasure.customer = command.customer
        erasure.requestedBy = command.requestedBy
        erasure.startedRevision = currentRevision.rawValue
        erasure.startedWall = entry.wallTime
        putDocument(DocumentRecord(erasure: erasure), at: documentKey(entry.tenant, DocumentName.erasure, id))
        return .done(count: 1)
    }

    mutating func apply(_ command: CustomerErasureReported) -> Outcome {
        guard var erasure = erasure(of: command.customer, in: DocumentName.erasure, tenant: entry.tenant),
            erasure.startedRevision == command.startedRevision,
            let id = keyedDigest(of: command.customer, tenant: entry.tenant)
        else { return .rejected(.stale) }
        if !erasure.hasCounts { erasure.counts = command.counts }
        let running = documentKey(entry.tenant, DocumentName.erasure, id)
        guard command.isFinished else {
            putDocument(DocumentRecord(erasure: erasure), at: running)
            return .done(count: 1)
        }
        erasure.clearCustomer()
        erasure.finishedWall = max(1, entry.wallTime)
        var report = DocumentRecord(erasure: erasure)
        report.isHistory = true
        report.expiresAt = position.now.adding(milliseconds: Self.erasureReportMilliseconds).microseconds
        removeDocument(running)
        putDocument(report, at: documentKey(entry.tenant, DocumentName.erasureReport, id))
        noteErasure()
        return .done(count: 1)
    }

    // MARK: What is left

    /// It decodes the spec of every task in the state.
    public func tasks(of customer: Customer, tenant: String) -> [TaskKey] {
        tables.specs.rows.from(TaskKey(beforeTasksOf: tenant)).lazy.prefix { Bytes.equal($0.key.tenant, tenant) }
            .filter { $0.value.record.customer.isSame(as: customer) }.map(\.key)
    }

    /// Also those that are deleted, but still have rows.
    public func conversations(of customer: Customer, tenant: String) -> [ConversationRecord] {
        indexes.conversations.incarnations(matching: .customer(customer.label), tenant: tenant)
            .map(indexedConversation).filter { $0.ownedCustomer?.isSame(as: customer) == true }
    }

    /// The conversation of each token that has this customer. It walks over all tokens.
    public func tokenNames(of customer: Customer, tenant: String) -> [ConversationName] {
        tables.conversationTokens.rows.lazy.map(\.value.record)
            .filter { Bytes.equal($0.tenant, tenant) && $0.spec.ownedCustomer?.isSame(as: customer) == true }
            .map(\.spec.name)
    }
}

extension ClusterState {
    /// Whether PostgreSQL has all deletions of an erasure, and the revision of the last one.
    public func deletions(of erasure: CustomerErasure) -> (areStored: Bool, lastRevision: UInt64) {
        let start = OutboxKey(revision: erasure.startedRevision, task: TaskKey(beforeTasksOf: ""))
        let tasks = indexes.deletions.from(start).compactMap { deletion($0.task) }.filter {
            $0.deletedBy == erasure.actor
        }
        let hasUnsavedConversation = unsavedConversationDeletions.contains {
            tables.conversationTombstones[$0.digest]?.deletedBy == erasure.actor
        }
        return (tasks.allSatisfy(\.isPersisted) && !hasUnsavedConversation, tasks.last?.revision ?? 0)
    }
}

extension CustomerErasure {
    /// The name under which it deletes, and by which it finds its deletions again. No user has such a name.
    public var actor: String { "erasure:\(String(startedRevision, radix: 16))" }
}

extension DocumentRecord {
    fileprivate init(erasure: CustomerErasure) {
        self.init()
        body = Data(CanonicalEncoder.bytes(of: erasure))
    }
}

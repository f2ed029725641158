import FoundationEssentials
import Raft
import SwiftProtobuf

/// What everybody did, as a chain: each record's hash covers the one before, so that nobody can change, remove, add or move one
/// without breaking all that follow. PostgreSQL keeps them; the state has the end of the chain, and what PostgreSQL lacks.
///
/// `hash(n) = SHA-256(hash(n - 1) ‖ line(n))`, with 32 zero bytes before the first.
extension ClusterState {
    /// A command and the record of who asked for it are one entry: neither is there without the other.
    mutating func audit(_ act: Act, _ outcome: Outcome) {
        var act = act
        var remark: String?
        act.resultCode = .done
        switch outcome {
        case .done, .task, .batch: break
        case .replayed(let task, _):
            // A repeated submission brings another id; the task is the one that the first has made.
            act.resource = "task/\(task.id)"
            remark = "replayed"
        case .rejected(let rejection):
            remark = rejection.name
            if case .repeated = rejection { break }
            act.resultCode = .failed
        }
        if let remark { act.details = act.details.isEmpty ? remark : "\(remark): \(act.details)" }
        append(act)
    }

    mutating func apply(_ command: Audited) -> Outcome {
        guard (1...limits.actsPerCommand).contains(command.acts.count) else {
            return .rejected(.invalid(field: "acts"))
        }
        for act in command.acts {
            if let field = problem(with: act) { return .rejected(.invalid(field: field)) }
            switch act.resultCode {
            case .done, .refused, .failed: continue
            case .unspecified, .UNRECOGNIZED: return .rejected(.invalid(field: "act.result_code"))
            }
        }
        // What strangers cause takes no more than half of the room.
        if unstoredRecords >= limits.auditRecords / 2 {
            return .rejected(.overloaded(retryAfterSeconds: limits.overloadRetrySeconds))
        }
        for act in command.acts { append(act) }
        return .done(count: UInt64(command.acts.count))
    }

    private var unstoredRecords: UInt64 {
        tables.auditChain[SingleKey()].map { $0.number - $0.persistedNumber } ?? 0
    }

    func problem(with act: Act) -> String? {
        if !(1...limits.principalBytes).contains(act.actor.utf8.count) { return "act.actor" }
        if !(1...limits.identifierBytes).contains(act.action.utf8.count) { return "act.action" }
        if act.resource.utf8.count > limits.principalBytes { return "act.resource" }
        if act.address.utf8.count > limits.addressBytes { return "act.address" }
        if act.requestID.utf8.count > limits.nameBytes { return "act.request_id" }
        return act.details.utf8.count > limits.actDetailsBytes ? "act.details" : nil
    }

    private mutating func append(_ act: Act) {
        var chain = tables.auditChain[SingleKey()] ?? .with { $0.hash = Data(StateHash.zero.bytes) }
        chain.number += 1
        var record = AuditRecord()
        record.line =
            AuditLine(
                number: chain.number, wallMicroseconds: entry.wallTime, revision: currentRevision.rawValue,
                tenant: entry.tenant, act: act
            ).text
        chain.hash = Data(AuditPlace.hash(of: record.line, after: chain.hash).bytes)
        record.hash = chain.hash
        chain.byteCount += UInt64(tables.audit.append(record, at: NumberKey(chain.number), &entry.changes))
        tables.auditChain.put(chain, at: SingleKey(), &entry.changes)
        // A chain without a store, or with one that is away for long, must not keep anybody from locking a thief out: the
        // oldest record goes, and verification tells from where on there are any.
        if unstoredRecords > limits.auditRecords { forgetAudit(through: chain.persistedNumber + 1) }
    }

    /// Forgets what PostgreSQL has, as far as the bounds of one entry reach; the next command goes on. The newest stay:
    /// a database that fails over may lose what it had, and gets it again.
    mutating func forgetAudit(through number: UInt64) {
        guard var chain = tables.auditChain[SingleKey()], number >= chain.persistedNumber, number <= chain.number
        else { return }
        let before = chain
        chain.persistedNumber = number
        while let first = tables.audit.firstKey, first.value <= number,
            number - first.value >= limits.auditGraceRecords, entry.forgottenLeft > 0
        {
            entry.forgottenLeft -= 1
            chain.byteCount -= UInt64(tables.audit.removeFirst(&entry.changes))
        }
        if chain != before { tables.auditChain.put(chain, at: SingleKey(), &entry.changes) }
    }
}

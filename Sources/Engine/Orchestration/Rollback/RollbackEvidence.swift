import ClusterState
import Storage

/// Decides whether PostgreSQL has a later history than the log.
///
/// Only committed entries are written to PostgreSQL, so every revision there is in a state that a quorum read returns
/// afterwards. That alone misses a log that has grown past PostgreSQL since its rollback. A leader that has not written
/// since its process started also knows that nothing in PostgreSQL can be from its own term.
struct RollbackEvidence: Sendable {
    enum Verdict: Equatable, Sendable {
        case consistent
        case rolledBack(sharedThrough: Revision)
        /// The leader can tell, and is about to record it.
        case waitForLeader
    }

    /// From this state machine version on, every possible leader respects a `RollbackRecord`.
    static let allLeadersCheckSince: UInt32 = 14

    /// The state's revision.
    var revision: Revision
    var term: UInt64
    var machineVersion: UInt32
    /// The last revision before the term. Nil if this node got the start of the term in a snapshot.
    var beforeTerm: Revision?
    /// The newest revision of tasks and conversations that the log knows to be in PostgreSQL.
    var reported: Revision
    var record: RollbackRecord?
    /// Whether this node leads in the state's term.
    var isLeader: Bool
    /// Whether this process has found the log consistent before, and so may have written to PostgreSQL.
    var hasPassed: Bool

    /// - Parameter mayWait: false once a follower has waited long enough. Its leader may be of an earlier release.
    func verdict(on database: DatabaseProgress?, mayWait: Bool) -> Verdict {
        let newest = database?.newest ?? .zero
        if let limit {
            return newest > limit ? .rolledBack(sharedThrough: limit) : .consistent
        }
        if mayWait, !isLeader, !hasPassed, record != nil || newest > revision || hasUnreportedWrites(database) {
            return .waitForLeader
        }
        return newest > revision ? .rolledBack(sharedThrough: reported) : .consistent
    }

    /// The record that keeps the leader's limit through restarts while PostgreSQL is unreachable. Nil if none is due.
    var recordForOutage: RollbackRecord? {
        guard isLeader, !hasPassed, record?.stopsWork != true, record?.status != .uncheckedInAllTerms, let limit else {
            return nil
        }
        var next = RollbackRecord(.unchecked, sharedThrough: limit, generation: revision.generation, term: term)
        guard next == record else { return next }
        // A proposal can be committed in a later term, after another leader has written. Seen in its own term, it was not.
        guard machineVersion >= Self.allLeadersCheckSince else { return nil }
        next.status = .uncheckedInAllTerms
        return next
    }

    /// The newest revision that this log can have written to PostgreSQL. Nil if any revision of the state may be there.
    private var limit: Revision? {
        if let record, record.stopsWork { return record.sharedThrough }
        guard !hasPassed else { return nil }
        if let record {
            let hasNoLeaderBetween = record.term == term || isLeader && record.term + 1 == term
            if record.status == .uncheckedInAllTerms || hasNoLeaderBetween { return record.sharedThrough }
        }
        return isLeader ? beforeTerm : nil
    }

    /// Whether PostgreSQL has revisions of this term, although its leader has not reported any write.
    private func hasUnreportedWrites(_ database: DatabaseProgress?) -> Bool {
        guard let beforeTerm, let database else { return false }
        return database.reported > beforeTerm && reported <= beforeTerm
    }
}

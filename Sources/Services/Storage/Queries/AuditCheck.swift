public import ClusterState

/// What came of reading the audit chain.
public struct AuditVerdict: Sendable, Equatable {
    /// Records that follow from each other, from where the reading began.
    public let soundRecords: UInt64
    /// Signed checkpoints among them.
    public let checkpoints: Int
    /// Nil: the chain is as the cluster has written it.
    public let fault: AuditFault?
    /// Where records are missing, the first one behind them that PostgreSQL has: verification can begin anew after it.
    public let nextPresent: UInt64?

    init(_ walk: AuditWalk, _ fault: AuditFault?, nextPresent: UInt64?) {
        self.nextPresent = nextPresent
        soundRecords = walk.count
        checkpoints = walk.checkpoints
        self.fault = fault
    }
}

/// Compares the audit chain in PostgreSQL with what the cluster knows of it. A value: records are handed in.
struct AuditCheck {
    /// The place of a record in the database.
    struct Last {
        let generation: UInt16
        let number: UInt64
    }

    enum Step {
        case sound
        /// Written by a former generation behind the place where the cluster was recovered, of which PostgreSQL has no
        /// record yet.
        case superseded
        case fault(AuditFault)
    }

    private let state: ClusterState
    private let head: AuditHead
    private let last: Last?
    /// The state has all records from here on.
    private let firstLive: UInt64
    var walk: AuditWalk

    /// - Parameter last: read before the state was.
    init(of state: ClusterState, last: Last?, after origin: AuditPlace) {
        walk = AuditWalk(after: origin)
        self.state = state
        self.last = last
        head = state.auditHead
        firstLive = state.auditRecords(from: 0, limit: 1).first?.number ?? .max
    }

    var isAtEnd: Bool { walk.place.number >= head.number }

    /// Whether PostgreSQL had records before that the cluster has not written.
    var hasMore: Bool { last.map { $0.generation == state.generation && $0.number > head.number } ?? false }

    /// Goes on to the next record of PostgreSQL.
    mutating func take(_ record: StoredAuditRecord) -> Step {
        let known = record.number < firstLive ? nil : state.auditRecords(from: record.number, limit: 1).first?.record
        let isKnown = known.map { [UInt8]($0.hash) == record.hash } ?? true
        if !isKnown, let known, known.revision.generation > AuditLine.revision(of: record.line).generation {
            return .superseded
        }
        if let fault = walk.take(record.number, record.line, hash: record.hash) { return .fault(fault) }
        return isKnown ? .sound : .fault(AuditFault(.contradicted, at: record.number))
    }

    /// Goes on with what only the state has yet, to the end of the chain.
    mutating func takeLive(_ voucher: (String) async -> AuditVoucher) async -> AuditFault? {
        if walk.place.number < head.persistedNumber { return AuditFault(.missing, at: walk.place.number + 1) }
        for (number, record) in state.auditRecords(from: walk.place.number + 1, limit: .max) {
            // The state's records are sound: where one does not follow, the one before it in PostgreSQL is not.
            if walk.take(number, record.line, hash: [UInt8](record.hash)) != nil {
                return AuditFault(.contradicted, at: walk.place.number)
            }
            if let fault = walk.heed(await voucher(record.line)) { return fault }
        }
        return walk.place == head.place ? nil : AuditFault(.contradicted, at: head.number)
    }
}

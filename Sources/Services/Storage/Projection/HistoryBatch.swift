public import ClusterState
import Postgres
public import Raft

/// How far PostgreSQL has what is only ever added to.
public struct HistoryMark: Hashable, Sendable {
    /// The last record of the audit chain.
    public let auditNumber: UInt64
    /// Events up to this revision.
    public let events: Revision

    public init(auditNumber: UInt64, events: Revision) {
        self.auditNumber = auditNumber
        self.events = events
    }
}

/// What one transaction adds to the history: records of the audit chain and events of tasks, each in order and as many
/// as the limits allow. A value; nothing here talks to PostgreSQL. Writing it twice does no harm.
public struct HistoryBatch: Sendable {
    /// Where the history stands once this is written.
    public let end: HistoryMark
    /// Whether there was more to write than one batch takes.
    public let isFull: Bool
    /// Records of the audit chain that PostgreSQL should have, and neither it nor the state has.
    public let missingRecords: ClosedRange<UInt64>?
    /// Events after the first revision and up to the second one have left the live state before PostgreSQL had them.
    public let gap: (after: Revision, through: Revision)?
    let statements: [PostgresStatement]
    /// Which of the statements writes the audit chain; nil if none does.
    private let auditStatement: Int?

    /// - Parameters:
    ///   - mark: what `TaskProjection.historyMark` or the last batch has said.
    ///   - confirmed: the index up to which a quorum agrees on the state.
    public init(
        after mark: HistoryMark, of state: ClusterState, through confirmed: LogIndex,
        limits: StorageLimits = StorageLimits()
    ) {
        let records = AuditRows(after: mark.auditNumber, of: state, through: confirmed, limits)
        let lost = state.forgottenEvents(after: mark.events).flatMap { $0.index <= confirmed ? $0 : nil }
        let events = EventRows(after: mark.events, of: state, through: confirmed, limits)
        let (next, first) = (mark.auditNumber + 1, records.numbers.first.map { UInt64($0) })
        missingRecords = first.flatMap { $0 > next ? next...($0 - 1) : nil }
        gap = lost.map { (after: mark.events, through: $0) }
        isFull = records.isFull || events.isFull
        end = HistoryMark(
            auditNumber: records.numbers.last.map { UInt64($0) } ?? mark.auditNumber,
            events: events.end ?? lost ?? mark.events)
        let gaps = lost.map { GapRow.statement(after: mark.events, through: $0) }
        statements = [gaps, records.statement, events.statement].compactMap(\.self)
        auditStatement = records.statement == nil ? nil : gaps == nil ? 0 : 1
    }

    /// The first record that PostgreSQL has otherwise: somebody has put it there.
    /// - Parameter results: of `statements`.
    func differingRecord(in results: ArraySlice<PostgresRows>) throws(PostgresError) -> UInt64? {
        guard let auditStatement else { return nil }
        return try results[results.startIndex + auditStatement].first?.optional("differing")
    }

    /// Whether there is nothing to write.
    public var isEmpty: Bool { statements.isEmpty }
}

/// Walks over the rows of all tables in the order of a snapshot. It holds a copy of the state, which is free, and may be
/// used while the original is applied to.
struct RowCursor: Sendable {
    private let tables: Tables
    private var remaining = ArraySlice(TableID.allCases)
    /// The key at which the current table continues; nil at its start.
    private var nextKey: (any TableKey)?
    private var encoder = RowEncoder()

    init(_ tables: Tables) {
        self.tables = tables
    }

    /// Appends rows in the form of the snapshot until there are `limit` bytes or no more rows.
    mutating func fill(_ bytes: inout [UInt8], to limit: Int) {
        while bytes.count < limit, let table = remaining.first {
            nextKey = append(table, to: &bytes, limit)
            if nextKey == nil { remaining.removeFirst() }
        }
    }

    /// Returns the key of the first row that was left out.
    private mutating func append(_ table: TableID, to bytes: inout [UInt8], _ limit: Int) -> (any TableKey)? {
        switch table {
        case .cluster: append(tables.cluster, to: &bytes, limit)
        case .nodes: append(tables.nodes, to: &bytes, limit)
        case .sessions: append(tables.sessions, to: &bytes, limit)
        case .outcomes: append(tables.outcomes, to: &bytes, limit)
        case .idempotency: append(tables.idempotency, to: &bytes, limit)
        case .specs: append(tables.specs, to: &bytes, limit)
        case .tasks: append(tables.tasks, to: &bytes, limit)
        case .steps: append(tables.steps, to: &bytes, limit)
        case .results: append(tables.results, to: &bytes, limit)
        case .tombstones: append(tables.tombstones, to: &bytes, limit)
        case .buckets: append(tables.buckets, to: &bytes, limit)
        case .events: append(tables.events, to: &bytes, limit)
        case .flows: append(tables.flows, to: &bytes, limit)
        case .priorities: append(tables.priorities, to: &bytes, limit)
        case .work: append(tables.work, to: &bytes, limit)
        case .totals: append(tables.totals, to: &bytes, limit)
        case .members: append(tables.members, to: &bytes, limit)
        case .uploads: append(tables.uploads, to: &bytes, limit)
        case .providers: append(tables.providers, to: &bytes, limit)
        case .spending: append(tables.spending, to: &bytes, limit)
        case .agents: append(tables.agents, to: &bytes, limit)
        case .deadLetters: append(tables.deadLetters, to: &bytes, limit)
        case .users: append(tables.users, to: &bytes, limit)
        case .credentials: append(tables.credentials, to: &bytes, limit)
        case .audit: append(tables.audit, to: &bytes, limit)
        case .auditChain: append(tables.auditChain, to: &bytes, limit)
        case .examples: append(tables.examples, to: &bytes, limit)
        case .feedback: append(tables.feedback, to: &bytes, limit)
        case .models: append(tables.models, to: &bytes, limit)
        case .secrets: append(tables.secrets, to: &bytes, limit)
        case .documents: append(tables.documents, to: &bytes, limit)
        case .deletions: append(tables.deletions, to: &bytes, limit)
        case .checkpoints: append(tables.checkpoints, to: &bytes, limit)
        case .revocations: append(tables.revocations, to: &bytes, limit)
        case .queues: append(tables.queues, to: &bytes, limit)
        case .streams: append(tables.streams, to: &bytes, limit)
        case .folds: append(tables.folds, to: &bytes, limit)
        case .instructions: append(tables.instructions, to: &bytes, limit)
        case .backtests: append(tables.backtests, to: &bytes, limit)
        case .replays: append(tables.replays, to: &bytes, limit)
        case .conversationTokens: append(tables.conversationTokens, to: &bytes, limit)
        case .reservations: append(tables.reservations, to: &bytes, limit)
        case .runningSpending: append(tables.runningSpending, to: &bytes, limit)
        case .budgets: append(tables.budgets, to: &bytes, limit)
        case .conversations: append(tables.conversations, to: &bytes, limit)
        case .conversationArchive: append(tables.conversationArchive, to: &bytes, limit)
        case .conversationTombstones: append(tables.conversationTombstones, to: &bytes, limit)
        case .conversationBuckets: append(tables.conversationBuckets, to: &bytes, limit)
        case .turns: append(tables.turns, to: &bytes, limit)
        case .historyItems: append(tables.historyItems, to: &bytes, limit)
        }
    }

    private mutating func append<Key, Held>(_ table: Table<Key, Held>, to bytes: inout [UInt8], _ limit: Int) -> (
        any TableKey
    )? {
        var rows = (nextKey as? Key).map { table.rows.from($0).makeIterator() } ?? table.rows.makeIterator()
        while let (key, row) = rows.next() {
            guard bytes.count < limit else { return key }
            Self.append(table.id, key, row.encoded(with: &encoder), to: &bytes)
        }
        return nil
    }

    private func append<Key, Record>(_ table: RingTable<Key, Record>, to bytes: inout [UInt8], _ limit: Int) -> (
        any TableKey
    )? {
        for (key, row) in (nextKey as? Key).map(table.from) ?? table.makeIterator() {
            guard bytes.count < limit else { return key }
            Self.append(table.id, key, row.bytes, to: &bytes)
        }
        return nil
    }

    private static func append(
        _ table: TableID, _ key: some TableKey, _ record: ArraySlice<UInt8>, to bytes: inout [UInt8]
    ) {
        var keyBytes: [UInt8] = []
        keyBytes.reserveCapacity(64)
        key.append(to: &keyBytes)
        bytes.append(table.rawValue)
        bytes.appendBigEndian(UInt32(keyBytes.count))
        bytes.appendBigEndian(UInt32(record.count))
        bytes.append(contentsOf: keyBytes)
        bytes.append(contentsOf: record)
    }
}

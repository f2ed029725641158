/// Walks over the rows of all tables in the order of a snapshot. It holds a copy of the state, which is free, and may be
/// used while the original is applied to.
struct RowCursor: Sendable {
    private let tables: Tables
    private var remaining = ArraySlice(TableID.allCases)
    private var current: AnyRows?

    init(_ tables: Tables) {
        self.tables = tables
    }

    /// Appends the next row in the form of the snapshot; false at the end.
    mutating func appendNext(to bytes: inout [UInt8]) -> Bool {
        while true {
            if var rows = current {
                current = nil
                let found = rows.appendNext(to: &bytes)
                if found {
                    current = rows
                    return true
                }
            }
            guard let table = remaining.popFirst() else { return false }
            current = rows(of: table)
        }
    }

    private func rows(of table: TableID) -> AnyRows {
        switch table {
        case .cluster: AnyRows(tables.cluster)
        case .nodes: AnyRows(tables.nodes)
        case .sessions: AnyRows(tables.sessions)
        case .outcomes: AnyRows(tables.outcomes)
        case .idempotency: AnyRows(tables.idempotency)
        case .specs: AnyRows(tables.specs)
        case .tasks: AnyRows(tables.tasks)
        case .steps: AnyRows(tables.steps)
        case .results: AnyRows(tables.results)
        case .tombstones: AnyRows(tables.tombstones)
        case .buckets: AnyRows(tables.buckets)
        case .events: AnyRows(tables.events)
        case .flows: AnyRows(tables.flows)
        case .priorities: AnyRows(tables.priorities)
        case .work: AnyRows(tables.work)
        case .totals: AnyRows(tables.totals)
        case .members: AnyRows(tables.members)
        case .uploads: AnyRows(tables.uploads)
        case .providers: AnyRows(tables.providers)
        case .spending: AnyRows(tables.spending)
        case .agents: AnyRows(tables.agents)
        case .deadLetters: AnyRows(tables.deadLetters)
        case .users: AnyRows(tables.users)
        case .credentials: AnyRows(tables.credentials)
        case .audit: AnyRows(tables.audit)
        case .auditChain: AnyRows(tables.auditChain)
        case .examples: AnyRows(tables.examples)
        case .feedback: AnyRows(tables.feedback)
        case .models: AnyRows(tables.models)
        case .secrets: AnyRows(tables.secrets)
        case .documents: AnyRows(tables.documents)
        case .deletions: AnyRows(tables.deletions)
        case .checkpoints: AnyRows(tables.checkpoints)
        }
    }
}

/// The rows of one table, whatever its types.
private struct AnyRows: Sendable {
    private var source: any RowSource

    init<Key, Held>(_ table: Table<Key, Held>) {
        source = TableRows(id: table.id, rows: table.rows.makeIterator())
    }

    mutating func appendNext(to bytes: inout [UInt8]) -> Bool { source.appendNext(to: &bytes) }
}

private protocol RowSource: Sendable {
    mutating func appendNext(to bytes: inout [UInt8]) -> Bool
}

private struct TableRows<Key: TableKey, Held: TableRow>: RowSource {
    let id: TableID
    var rows: OrderedMap<Key, Held>.Iterator
    private var encoder = RowEncoder()

    init(id: TableID, rows: OrderedMap<Key, Held>.Iterator) {
        self.id = id
        self.rows = rows
    }

    mutating func appendNext(to bytes: inout [UInt8]) -> Bool {
        guard let (key, row) = rows.next() else { return false }
        var keyBytes: [UInt8] = []
        key.append(to: &keyBytes)
        let record = row.encoded(with: &encoder)
        bytes.append(id.rawValue)
        bytes.appendBigEndian(UInt32(keyBytes.count))
        bytes.appendBigEndian(UInt32(record.count))
        bytes.append(contentsOf: keyBytes)
        bytes.append(contentsOf: record)
        return true
    }
}

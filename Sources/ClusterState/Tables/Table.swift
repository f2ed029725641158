import SwiftProtobuf

/// The numbers of the tables in the hash chain and in snapshots. Never reused.
enum TableID: UInt8, CaseIterable, Sendable {
    case cluster = 1
    case nodes = 2
    case sessions = 3
    case outcomes = 4
    case idempotency = 5
    case specs = 6
    case tasks = 7
    case steps = 8
    case results = 9
    case tombstones = 10
    case buckets = 11
    case events = 12
    case flows = 13
    case priorities = 14
    case work = 15
    case totals = 16
    case members = 17
    case uploads = 18
    case providers = 19
    case spending = 20
    case agents = 21
    case deadLetters = 22
    case users = 23
    case credentials = 24
    case audit = 25
    case auditChain = 26
    case examples = 27
    case feedback = 28
    case models = 29
    case secrets = 30
    case documents = 31
    case deletions = 32
    case checkpoints = 33
}

/// One table of the replicated state. Nothing else in the state is replicated, and a row changes only here, where the
/// change also enters the hash chain: what is hashed, what a snapshot carries and what is applied cannot differ.
struct Table<Key: TableKey, Held: TableRow>: Sendable {
    typealias Record = Held.Record

    let id: TableID
    private(set) var rows = OrderedMap<Key, Held>()

    init(_ id: TableID) {
        self.id = id
    }

    var count: Int { rows.count }
    var isEmpty: Bool { rows.isEmpty }

    subscript(key: Key) -> Record? { rows[key]?.record }

    /// Returns the bytes of the record's canonical encoding.
    @discardableResult
    mutating func put(_ record: Record, at key: Key, _ changes: inout ChangeLog) -> Int {
        let byteCount = changes.put(table: id, key: key, record: record)
        rows.updateValue(Held(record, encoded: changes.last(byteCount)), forKey: key)
        return byteCount
    }

    /// Returns the row that was there.
    @discardableResult
    mutating func remove(_ key: Key, _ changes: inout ChangeLog) -> Held? {
        guard let row = rows.removeValue(forKey: key) else { return nil }
        changes.remove(table: id, key: key)
        return row
    }

    /// Puts back a row of a snapshot. Nil if the bytes are not those of a key and a record.
    mutating func restore(key: ArraySlice<UInt8>, record: ArraySlice<UInt8>) -> (key: Key, record: Record)? {
        guard let key = Key(bytes: key), let value = try? Record(serializedBytes: [UInt8](record)),
            !UnknownFields.exist(in: value)
        else { return nil }
        rows.updateValue(Held(value, encoded: record), forKey: key)
        return (key, value)
    }

    /// The row with the key under which it lies. Whoever keeps that one holds no second copy of its bytes.
    func find(_ key: Key) -> (key: Key, record: Record)? {
        guard let found = rows.first(from: key), found.key == key else { return nil }
        return (found.key, found.value.record)
    }
}

// These change how records are held, and nothing that is replicated.
extension Table {
    mutating func pack<Value>(_ keys: [Key]) where Held == TaskRow<Value> {
        var (encoder, bytes) = (RowEncoder(), [UInt8]())
        var members: [(key: Key, range: Range<UInt32>, namesPayloads: Bool)] = []
        for (place, key) in keys.enumerated() {
            if case .open(let row)? = rows[key] {
                let start = UInt32(bytes.count)
                bytes += row.encoded(with: &encoder)
                members.append((key, start..<UInt32(bytes.count), !row.record.payloadParts.isEmpty))
            }
            guard !members.isEmpty, bytes.count >= RowBlock.targetBytes || place == keys.count - 1 else { continue }
            let block = RowBlock(bytes)
            for (key, range, namesPayloads) in members {
                rows.updateValue(.packed(block, range, namesPayloads: namesPayloads), forKey: key)
            }
            bytes.removeAll(keepingCapacity: true)
            members.removeAll(keepingCapacity: true)
        }
    }

    mutating func unpack<Value>(_ key: Key) where Held == TaskRow<Value> {
        guard let row = rows[key], row.isPacked else { return }
        var encoder = RowEncoder()
        rows.updateValue(Held(row.record, encoded: row.encoded(with: &encoder)), forKey: key)
    }
}

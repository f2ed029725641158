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
    case revocations = 34
    case queues = 35
    case streams = 36
    case instructions = 37
    case replays = 38
    case budgets = 39
    case conversations = 40
    case turns = 41
    case historyItems = 42
    case conversationArchive = 43
    case conversationTombstones = 44
    case conversationBuckets = 45
    case conversationTokens = 46
    case folds = 47
    case backtests = 48
    case reservations = 49
    case runningSpending = 50
}

/// One table of the replicated state. Nothing else in the state is replicated, and a row changes only here, where the
/// change also enters the hash chain: what is hashed, what a snapshot carries and what is applied cannot differ.
struct Table<Key: TableKey, Held: TableRow>: Sendable {
    typealias Record = Held.Record

    let id: TableID
    private(set) var rows = OrderedMap<Key, Held>()
    /// The number of writes and removals since this value was created or restored. Not replicated.
    private(set) var changeCount: UInt64 = 0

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
        changeCount += 1
        return byteCount
    }

    /// Returns the row that was there.
    @discardableResult
    mutating func remove(_ key: Key, _ changes: inout ChangeLog) -> Held? {
        guard let row = rows.removeValue(forKey: key) else { return nil }
        changes.remove(table: id, key: key)
        changeCount += 1
        return row
    }

    /// Puts back a row of a snapshot. Nil if the bytes are not those of a key and a record.
    mutating func restore(key: ArraySlice<UInt8>, record: ArraySlice<UInt8>) -> (key: Key, record: Record)? {
        guard let key = Key(bytes: key), let value: Record = CanonicalDecoder.read(record) else { return nil }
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
        var (encoder, packer) = (RowEncoder(), RowPacker<Key>())
        for key in keys {
            guard case .open(let row)? = rows[key] else { continue }
            packer.add(row.encoded(with: &encoder), at: key, namesPayloads: !row.record.payloadParts.isEmpty)
            if packer.isFull { store(&packer) }
        }
        store(&packer)
    }

    mutating func store<Value>(_ packer: inout RowPacker<Key>) where Held == TaskRow<Value> {
        guard !packer.members.isEmpty else { return }
        let block = packer.bytes.withUnsafeBufferPointer { RowBlock($0) }
        for (key, range, namesPayloads) in packer.members {
            rows.updateValue(.packed(block, range, namesPayloads: namesPayloads), forKey: key)
        }
        packer.clear()
    }

    /// Puts back a row of a snapshot without decoding all of it. The table has it once the packer is stored.
    mutating func restore<Value>(
        key: ArraySlice<UInt8>, record: ArraySlice<UInt8>, through packer: inout RowPacker<Key>
    ) -> (key: Key, outline: Value)? where Held == TaskRow<Value> {
        guard let key = Key(bytes: key), let outline: Value = CanonicalDecoder.read(record, .outline) else {
            return nil
        }
        packer.add(record, at: key, namesPayloads: !outline.payloadParts.isEmpty)
        if packer.isFull { store(&packer) }
        return (key, outline)
    }

    mutating func unpack<Value>(_ keys: [Key]) where Held == TaskRow<Value> {
        var encoder = RowEncoder()
        for key in keys {
            guard let row = rows[key], row.isPacked else { continue }
            let encoded: ArraySlice<UInt8> = row.encoded(with: &encoder)
            rows.updateValue(Held(CanonicalDecoder.stored(encoded), encoded: encoded), forKey: key)
        }
    }
}

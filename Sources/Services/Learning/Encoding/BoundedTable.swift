/// Values by hashed key. When it is full, the least recently changed quarter is removed, in the same order on every node.
struct BoundedTable<Value: Archived>: Sendable {
    private struct Entry: Archived {
        var key: UInt64 = 0
        var changed: UInt64 = 0
        var value = Value()

        mutating func archive(_ archive: inout Archive) {
            archive.field(&key)
            archive.field(&changed)
            value.archive(&archive)
        }
    }

    private let capacity: Int
    private var entries: [Entry] = []
    private var places: [UInt64: Int] = [:]
    private var changes: UInt64 = 0

    init(capacity: Int) { self.capacity = capacity }

    subscript(key: UInt64) -> Value? { places[key].map { entries[$0].value } }

    var values: [Value] { entries.map(\.value) }

    mutating func update<Result>(_ key: UInt64, _ change: (inout Value) -> Result) -> Result {
        let place = places[key] ?? insert(key)
        changes &+= 1
        entries[place].changed = changes
        return change(&entries[place].value)
    }

    /// Does not count as a use of the values.
    mutating func updateAll(_ change: (inout Value) -> Void) {
        for place in entries.indices { change(&entries[place].value) }
    }

    private mutating func insert(_ key: UInt64) -> Int {
        if entries.count >= capacity {
            entries = Array(entries.sorted { $0.changed > $1.changed }.prefix(capacity * 3 / 4))
            reindex()
        }
        places[key] = entries.count
        entries.append(Entry(key: key))
        return entries.count - 1
    }

    private mutating func reindex() {
        places = Dictionary(entries.enumerated().map { ($1.key, $0) }) { first, _ in first }
    }

    mutating func archive(_ archive: inout Archive) {
        archive.field(&changes)
        archive.list(&entries)
        reindex()
    }
}

import SwiftProtobuf

/// A table whose rows are appended in key order and removed oldest first: events, audit records and examples.
///
/// It is hashed and stored like a `Table`. In memory, its rows are canonical bytes in segments, and full segments are
/// compressed. Copies share the segments.
struct RingTable<Key: TableKey, Record: SwiftProtobuf.Message & Sendable>: Sendable {
    struct Entry {
        let bytes: ArraySlice<UInt8>

        var record: Record { CanonicalDecoder.stored(bytes) }
    }

    fileprivate struct Directory: Sendable {
        var keys = AppendOnlyArray<Key>(firstCapacity: 64)
        /// Where each row ends in the segment's bytes.
        var ends = AppendOnlyArray<UInt32>(firstCapacity: 64)

        func range(at place: Int) -> Range<Int> { (place == 0 ? 0 : Int(ends[place - 1]))..<Int(ends[place]) }
    }

    fileprivate final class Segment: Sendable {
        let directory: Directory
        let block: RowBlock

        init(_ directory: Directory, _ bytes: AppendOnlyArray<UInt8>) {
            self.directory = directory
            block = bytes.withUnsafeBufferPointer { RowBlock($0) }
        }
    }

    /// Has room for the usual row that fills a segment.
    private static var emptyBytes: AppendOnlyArray<UInt8> {
        AppendOnlyArray(firstCapacity: RowBlock.targetBytes + 1_024)
    }

    let id: TableID
    private(set) var count: Int = 0
    /// By their last keys.
    private var full: OrderedMap<Key, Segment> = OrderedMap()
    private var open: Directory = Directory()
    private var openBytes = Self.emptyBytes
    /// Rows at the start of the oldest segment that are no longer in the table.
    private var removed: Int = 0

    init(_ id: TableID) { self.id = id }

    var isEmpty: Bool { count == 0 }
    var firstKey: Key? { isEmpty ? nil : oldest.keys[removed] }
    var lastKey: Key? { open.keys.last ?? full.last?.key }
    private var oldest: Directory { full.first?.value.directory ?? open }

    /// Returns the length of the record's canonical encoding.
    @discardableResult
    mutating func append(_ record: Record, at key: Key, _ changes: inout ChangeLog) -> Int {
        precondition(isNext(key), "rows are appended in key order")
        let byteCount: Int = changes.put(table: id, key: key, record: record)
        append(changes.last(byteCount), at: key)
        return byteCount
    }

    /// Returns the length of the removed row. The table must not be empty.
    @discardableResult
    mutating func removeFirst(_ changes: inout ChangeLog) -> Int {
        let directory: Directory = oldest
        let (key, byteCount) = (directory.keys[removed], directory.range(at: removed).count)
        changes.remove(table: id, key: key)
        (removed, count) = (removed + 1, count - 1)
        if removed == directory.keys.count {
            if full.removeValue(forKey: key) == nil { startSegment() }
            removed = 0
        }
        return byteCount
    }

    /// Puts back the next row of a snapshot, and returns its outline. Nil if it is invalid or out of order.
    mutating func restore(key: ArraySlice<UInt8>, record: ArraySlice<UInt8>) -> Record? {
        guard let key = Key(bytes: key), isNext(key), let outline: Record = CanonicalDecoder.read(record, .outline)
        else { return nil }
        append(record, at: key)
        return outline
    }

    func contains(_ key: Key) -> Bool {
        guard let firstKey, firstKey <= key else { return false }
        return (full.first(from: key)?.value.directory ?? open).keys.contains(key)
    }

    private func isNext(_ key: Key) -> Bool { lastKey.map { $0 < key } ?? true }

    private mutating func append(_ encoded: ArraySlice<UInt8>, at key: Key) {
        openBytes.append(contentsOf: encoded)
        open.keys.append(key)
        open.ends.append(UInt32(openBytes.count))
        count += 1
        guard openBytes.count >= RowBlock.targetBytes else { return }
        full.updateValue(Segment(open, openBytes), forKey: key)
        startSegment()
    }

    private mutating func startSegment() {
        open = Directory()
        openBytes = Self.emptyBytes
    }
}

extension RingTable: Sequence {
    struct Iterator: IteratorProtocol, Sequence {
        private let table: RingTable
        private var directory: Directory
        private var bytes: [UInt8] = []
        private var place: Int = 0
        /// Nil once the open segment has been reached.
        private var segments: OrderedMap<Key, Segment>.Iterator?

        fileprivate init(_ table: RingTable, from key: Key?) {
            self.table = table
            directory = table.open
            place = directory.keys.count
            guard let firstKey = table.firstKey else { return }
            let start: Key = Swift.max(key ?? firstKey, firstKey)
            segments = table.full.from(start).makeIterator()
            advance()
            place = directory.keys.firstIndex { $0 >= start } ?? directory.keys.count
        }

        mutating func next() -> (key: Key, value: Entry)? {
            while place == directory.keys.count {
                guard segments != nil else { return nil }
                advance()
            }
            defer { place += 1 }
            let range = directory.range(at: place)
            guard segments == nil else { return (directory.keys[place], Entry(bytes: bytes[range])) }
            let row = table.openBytes.withUnsafeBufferPointer { [UInt8](UnsafeBufferPointer(rebasing: $0[range])) }
            return (directory.keys[place], Entry(bytes: row[...]))
        }

        private mutating func advance() {
            if let segment = segments?.next()?.value {
                (directory, bytes) = (segment.directory, segment.block.bytes)
            } else {
                directory = table.open
                segments = nil
            }
            place = 0
        }
    }

    func makeIterator() -> Iterator { Iterator(self, from: nil) }

    /// The rows from `key` on, including it.
    func from(_ key: Key) -> Iterator { Iterator(self, from: key) }

    var first: (key: Key, value: Entry)? {
        var rows: Iterator = makeIterator()
        return rows.next()
    }
}

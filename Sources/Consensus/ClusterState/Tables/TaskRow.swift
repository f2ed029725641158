import SwiftProtobuf

/// A row that belongs to a task: the record while the task lives, a range of a block once it has ended and PostgreSQL has it.
enum TaskRow<Record: SwiftProtobuf.Message & Sendable & PayloadBearing>: TableRow {
    case open(Row<Record>)
    case packed(RowBlock, Range<UInt32>, namesPayloads: Bool)

    init(_ record: Record, encoded: ArraySlice<UInt8>) {
        self = .open(Row(record, encoded: encoded))
    }

    var record: Record {
        if case .open(let row) = self { return row.record }
        var encoder: RowEncoder = RowEncoder()
        return CanonicalDecoder.stored(encoded(with: &encoder))
    }

    var byteCount: Int {
        switch self {
        case .open(let row): row.byteCount
        case .packed(_, let range, _): range.count
        }
    }

    func encoded(with encoder: inout RowEncoder) -> ArraySlice<UInt8> {
        switch self {
        case .open(let row): row.encoded(with: &encoder)
        case .packed(let block, let range, _): encoder.bytes(of: block)[Int(range.lowerBound)..<Int(range.upperBound)]
        }
    }

    var mayNamePayloads: Bool { if case .packed(_, _, let namesPayloads) = self { namesPayloads } else { true } }
    var isPacked: Bool { if case .packed = self { true } else { false } }
}

/// The canonical bytes of several rows, compressed together: tasks of one agent repeat most of each other's bytes.
///
/// Rows are packed and evicted in the same order, so a block rarely outlives most of its rows.
final class RowBlock: Sendable {
    /// A block ends with the row that reaches this. Reading one row decompresses its whole block.
    static let targetBytes: Int = 16 << 10

    private let stored: [UInt8]
    private let length: Int

    init(_ bytes: UnsafeBufferPointer<UInt8>) {
        stored = LZ4Block.compress(UnsafeRawBufferPointer(bytes)) ?? [UInt8](bytes)
        length = bytes.count
    }

    var bytes: [UInt8] {
        guard stored.count < length else { return stored }
        guard let bytes = stored.withUnsafeBytes({ LZ4Block.decompress($0, length: length) }) else {
            preconditionFailure("what was compressed here can be decompressed")
        }
        return bytes
    }
}

/// The buffers of a walk over many rows.
struct RowEncoder: Sendable {
    private var encoder: CanonicalEncoder = CanonicalEncoder()
    /// The newest last. Neighbours in key order are often in neighbouring blocks.
    private var blocks: [(block: RowBlock, bytes: [UInt8])] = []

    mutating func bytes(of record: some SwiftProtobuf.Message) -> ArraySlice<UInt8> {
        encoder.clear()
        encoder.append(record)
        return encoder.bytes[...]
    }

    fileprivate mutating func bytes(of block: RowBlock) -> [UInt8] {
        if let known = blocks.last(where: { $0.block === block }) { return known.bytes }
        if blocks.count == 16 { blocks.removeFirst() }
        let bytes: [UInt8] = block.bytes
        blocks.append((block, bytes))
        return bytes
    }
}

/// Collects the canonical bytes of rows until they fill a block.
struct RowPacker<Key: TableKey>: Sendable {
    private(set) var bytes: [UInt8] = []
    private(set) var members: [(key: Key, range: Range<UInt32>, namesPayloads: Bool)] = []

    var isFull: Bool { bytes.count >= RowBlock.targetBytes }

    mutating func add(_ encoded: ArraySlice<UInt8>, at key: Key, namesPayloads: Bool) {
        members.append((key, UInt32(bytes.count)..<UInt32(bytes.count + encoded.count), namesPayloads))
        bytes += encoded
    }

    mutating func clear() {
        bytes.removeAll(keepingCapacity: true)
        members.removeAll(keepingCapacity: true)
    }
}

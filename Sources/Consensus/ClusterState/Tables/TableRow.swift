import SwiftProtobuf

/// How a table holds a record: shared by every copy of the state, never changed. How much memory that takes is the
/// row's choice; the hash chain and snapshots have the canonical bytes, whatever it is.
protocol TableRow: Sendable {
    associatedtype Record: SwiftProtobuf.Message & Sendable

    /// - Parameter encoded: the record's canonical bytes.
    init(_ record: Record, encoded: ArraySlice<UInt8>)
    var record: Record { get }
    /// Bytes of the canonical encoding.
    var byteCount: Int { get }
    /// The canonical bytes. The encoder is lent, so that a walk over many rows does with one buffer.
    func encoded(with encoder: inout RowEncoder) -> ArraySlice<UInt8>
    /// False if it is known, without decoding the record, that it names no payload.
    var mayNamePayloads: Bool { get }
}

extension TableRow {
    func encoded(with encoder: inout RowEncoder) -> ArraySlice<UInt8> {
        let bytes = encoder.bytes(of: record)
        precondition(bytes.count == byteCount, "a record encodes the same each time")
        return bytes
    }

    var mayNamePayloads: Bool { true }
}

/// The record itself: for what is read often.
final class Row<Record: SwiftProtobuf.Message & Sendable>: TableRow {
    let record: Record
    let byteCount: Int

    init(_ record: Record, encoded: ArraySlice<UInt8>) {
        self.record = record
        byteCount = encoded.count
    }
}

/// The record's canonical bytes, read anew for whoever asks: for what is written once and hardly read. A record of many
/// fields takes two or three times as much.
struct PackedRow<Record: SwiftProtobuf.Message & Sendable>: TableRow {
    let bytes: [UInt8]

    init(_ record: Record, encoded: ArraySlice<UInt8>) {
        // An array that grows holds room for more.
        var bytes: [UInt8] = []
        bytes.reserveCapacity(encoded.count)
        bytes.append(contentsOf: encoded)
        self.bytes = bytes
    }

    var record: Record { CanonicalDecoder.stored(bytes[...]) }
    var byteCount: Int { bytes.count }
    func encoded(with encoder: inout RowEncoder) -> ArraySlice<UInt8> { bytes[...] }
}

/// A tombstone in the place of a reference to one: there may be hundreds of thousands.
struct TombstoneRow: TableRow {
    private let revision: UInt64
    private let expiresAt: UInt64
    private let attempt: UInt32
    private let isRerun: Bool
    private let statusCode: UInt8
    private let length: UInt8

    init(_ record: TombstoneRecord, encoded: ArraySlice<UInt8>) {
        (revision, expiresAt) = (record.revision, record.expiresAt)
        attempt = record.attempt
        isRerun = record.isRerun
        statusCode = UInt8(truncatingIfNeeded: record.statusCode.rawValue)
        length = UInt8(truncatingIfNeeded: encoded.count)
    }

    var record: TombstoneRecord {
        var record = TombstoneRecord()
        if let code = TaskStatusCode(rawValue: Int(statusCode)) { record.statusCode = code }
        (record.revision, record.expiresAt) = (revision, expiresAt)
        record.attempt = attempt
        record.isRerun = isRerun
        return record
    }

    var byteCount: Int { Int(length) }
}

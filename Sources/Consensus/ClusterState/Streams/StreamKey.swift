import FoundationEssentials
import Raft
import SwiftProtobuf

/// A row of a task's stream.
struct StreamKey: TableKey {
    enum Kind: UInt8 {
        /// A full chunk, by its end offset.
        case chunk = 0
        /// The chunk that takes new entries. It sorts after the full ones.
        case head = 1
        /// A part that the step's next claim reviews, by step and name.
        case openPart = 2
        /// A part that only a resume can discard, by step and name.
        case keptPart = 3
    }

    /// The kind and the number.
    private static let fixedBytes = 9
    /// The memory that a row takes besides its content.
    private static let overheadBytes = 192

    let task: TaskKey
    var kind: Kind
    /// The end offset of a full chunk, or the step of a part.
    let number: UInt64
    let name: [UInt8]

    init(_ task: TaskKey, _ kind: Kind, number: UInt64 = 0, name: [UInt8] = []) {
        self.task = task
        self.kind = kind
        self.number = number
        self.name = name
    }

    init?(_ task: TaskKey, suffix: ArraySlice<UInt8>) {
        guard suffix.count >= Self.fixedBytes, let kind = Kind(rawValue: suffix[suffix.startIndex]) else { return nil }
        let number: UInt64 = suffix.prefix(Self.fixedBytes).dropFirst().reduce(0) { $0 << 8 | UInt64($1) }
        self.init(task, kind, number: number, name: Array(suffix.dropFirst(Self.fixedBytes)))
    }

    init?(bytes: ArraySlice<UInt8>) {
        guard let length = bytes.first.map(Int.init), let task = TaskKey(bytes: bytes.dropFirst().prefix(length)) else {
            return nil
        }
        self.init(task, suffix: bytes.dropFirst(1 + length))
    }

    var isPart: Bool { kind == .openPart || kind == .keptPart }

    func append(to bytes: inout [UInt8]) {
        bytes.append(UInt8(task.bytes.count))
        task.append(to: &bytes)
        appendSuffix(to: &bytes)
    }

    func appendSuffix(to bytes: inout [UInt8]) {
        bytes.append(kind.rawValue)
        bytes.appendBigEndian(number)
        bytes.append(contentsOf: name)
    }

    /// What the row adds to its task's bytes. An append does not change this, so it need not write the task's record.
    func charge(for row: StreamRecord) -> UInt64 {
        let content: Int =
            switch kind {
            case .chunk: row.chunk.lines.count + Int(row.foldedLines.sliceLength)
            case .head: StreamLimits.chunkBytes
            case .openPart, .keptPart:
                row.part.checkpoints.reduce(name.count + row.part.note.utf8.count) { $0 + $1.utf8.count }
            }
        return UInt64(content + Self.overheadBytes)
    }

    static func < (left: StreamKey, right: StreamKey) -> Bool {
        guard left.task == right.task else { return left.task < right.task }
        guard left.kind == right.kind else { return left.kind.rawValue < right.kind.rawValue }
        return left.number == right.number ? Bytes.precedes(left.name, right.name) : left.number < right.number
    }
}

extension StreamSummary {
    mutating func count(_ row: StreamRecord, at key: StreamKey) {
        storedBytes += key.charge(for: row)
        if key.kind == .chunk { chunkBytes += key.charge(for: row) }
        if key.isPart { parts += 1 }
    }

    mutating func uncount(_ row: StreamRecord, at key: StreamKey) {
        storedBytes -= key.charge(for: row)
        if key.kind == .chunk { chunkBytes -= key.charge(for: row) }
        if key.isPart { parts -= 1 }
    }
}

import Raft

/// A checkpoint or an approval request of a step. The two have separate names, so no worker can write an approval.
struct CheckpointKey: TableKey {
    let task: TaskKey
    /// The step's ordinal, the kind and the name.
    private let rest: [UInt8]

    init(_ task: TaskKey, step: UInt32, isApproval: Bool = false, name: String = "") {
        var rest: [UInt8] = []
        rest.reserveCapacity(5 + name.utf8.count)
        rest.appendBigEndian(step)
        rest.append(isApproval ? 1 : 0)
        rest.append(contentsOf: name.utf8)
        self.task = task
        self.rest = rest
    }

    /// No plan has this step. Its rows are the task's history.
    static let historyStep = UInt32.max

    /// No plan has this step either. Its rows are the messages that no wait has received.
    static let mailboxStep = UInt32.max - 1

    /// The key of a row of the history. These keys sort by their sequence.
    init(_ task: TaskKey, note sequence: UInt64) {
        self.init(task, step: Self.historyStep, name: Self.sortable(sequence))
    }

    /// The key of a message in the mailbox. These keys sort by their topic, and then by their sequence.
    init(_ task: TaskKey, topic: String, sequence: UInt64) {
        self.init(task, step: Self.mailboxStep, name: "\(topic)\0\(Self.sortable(sequence))")
    }

    private static func sortable(_ sequence: UInt64) -> String {
        let digits = String(sequence, radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    init?(bytes: ArraySlice<UInt8>) {
        guard let length = bytes.first.map(Int.init), bytes.count >= 1 + length + 5,
            let task = TaskKey(bytes: bytes.dropFirst().prefix(length))
        else { return nil }
        (self.task, rest) = (task, Array(bytes.dropFirst(1 + length)))
    }

    var step: UInt32 { rest.prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }
    var isApproval: Bool { rest[4] != 0 }
    var isNote: Bool { step == Self.historyStep }
    var name: String { String(decoding: rest.dropFirst(5), as: UTF8.self) }

    func append(to bytes: inout [UInt8]) {
        bytes.append(UInt8(task.bytes.count))
        task.append(to: &bytes)
        bytes.append(contentsOf: rest)
    }

    static func < (left: CheckpointKey, right: CheckpointKey) -> Bool {
        left.task == right.task ? Bytes.precedes(left.rest, right.rest) : left.task < right.task
    }
}

/// A task's record has the sums of its rows.
extension TaskRecord {
    mutating func count(_ row: CheckpointRecord, at key: CheckpointKey) {
        if key.isNote {
            notes &+= 1
        } else {
            checkpoints &+= 1
            checkpointBytes &+= row.value.length &+ row.wait.byteCount
            checkpointFileBytes &+= row.details.file.length
        }
    }

    mutating func uncount(_ row: CheckpointRecord, at key: CheckpointKey) {
        if key.isNote {
            notes -= 1
        } else {
            checkpoints -= 1
            checkpointBytes -= row.value.length &+ row.wait.byteCount
            checkpointFileBytes -= row.details.file.length
        }
    }

    func hasCounts(of other: TaskRecord) -> Bool {
        notes == other.notes && checkpoints == other.checkpoints && checkpointBytes == other.checkpointBytes
            && checkpointFileBytes == other.checkpointFileBytes
    }
}

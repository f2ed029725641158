/// Copies of a node's recent direct writes.
///
/// Above the limit, the kind that occupies the most memory loses its oldest copy. A large upload therefore does not
/// displace the usage ledger's rows.
struct RetainedWrites: Sendable {
    struct Copy: Sendable {
        let write: DirectWrite
        let numbers: Range<Int64>
        let bytes: Int
        let writtenAt: ContinuousClock.Instant

        init(of write: DirectWrite, numbers: Range<Int64>, at instant: ContinuousClock.Instant) {
            self.write = write
            self.numbers = numbers
            bytes = write.bytes
            writtenAt = instant
        }
    }

    /// Uses a dictionary, because an array slice would keep its removed elements in memory.
    private struct Queue {
        var copies: [Int: Copy] = [:]
        var head = 0
        var bytes = 0

        var first: Copy? { copies[head] }

        mutating func append(_ copy: Copy) {
            copies[head + copies.count] = copy
            bytes += copy.bytes
        }

        mutating func removeFirst() {
            guard let copy = copies.removeValue(forKey: head) else { return }
            head += 1
            bytes -= copy.bytes
        }
    }

    private let limitBytes: Int
    private var queues: [WriteKind: Queue] = [:]

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    var bytes: Int { queues.values.reduce(0) { $0 + $1.bytes } }

    mutating func add(_ copy: Copy) {
        queues[copy.write.kind, default: Queue()].append(copy)
        while bytes > limitBytes, let largest = queues.max(by: { $0.value.bytes < $1.value.bytes })?.key {
            queues[largest]?.removeFirst()
        }
    }

    mutating func remove(_ kind: WriteKind, writtenBefore instant: ContinuousClock.Instant) {
        while let oldest = queues[kind]?.first, oldest.writtenAt < instant { queues[kind]?.removeFirst() }
    }

    /// In the order in which they were written.
    func copies(of kind: WriteKind, numbered numbers: RangeSet<Int64>) -> [Copy] {
        guard let queue = queues[kind] else { return [] }
        return queue.copies.values.filter { numbers.contains($0.numbers.lowerBound) }
            .sorted { $0.numbers.lowerBound < $1.numbers.lowerBound }
    }
}

import ClusterState
import Storage

/// The journal entries that a node has recorded and PostgreSQL does not have yet.
struct JournalBuffer: WriteBuffer {
    private static let batchBytes = 4 << 20

    struct Item: Sendable {
        /// Rises in the order of recording.
        let number: UInt64
        let task: TaskKey
        let owner: String
        let entry: JournalEntry
        /// The log lines that it stands for. It counts against the owner's quota if there are any.
        var logLines: Int = 0
        /// For a gap: the entries that it stands for.
        var dropped = 0
    }

    private let limitBytes: Int
    private var tasks: [TaskKey: [Item]] = [:]
    private var lastNumber: UInt64 = 0
    private(set) var bytes = 0

    init(limitBytes: Int) { self.limitBytes = limitBytes }

    var isEmpty: Bool { tasks.isEmpty }
    var count: Int { tasks.values.reduce(0) { $0 + $1.count } }
    var oldestBatch: [Item] { oldest(bytes: Self.batchBytes) }

    /// Each entry is written at most once, so a retry may use another batch.
    func closeBatch() {}

    func entries(of task: TaskKey) -> [JournalEntry] { tasks[task]?.map(\.entry) ?? [] }

    /// - Returns: how many entries were dropped to stay within the limit.
    mutating func add(_ entry: JournalEntry, to task: TaskKey, owner: String, logLines: Int = 0) -> Int {
        lastNumber += 1
        tasks[task, default: []].append(
            Item(number: lastNumber, task: task, owner: owner, entry: entry, logLines: logLines))
        bytes += entry.bytes
        return bytes > limitBytes ? dropOldest(bytes: limitBytes / 4) : 0
    }

    /// The oldest items, up to the one that takes them past a size.
    func oldest(bytes limit: Int) -> [Item] {
        var taken = 0
        return tasks.values.joined().sorted { $0.number < $1.number }.prefix { item in
            defer { taken += item.entry.bytes }
            return taken < limit
        }
    }

    /// The oldest items of the owners who have most, up to the one that takes them past a size.
    private func excess(bytes limit: Int) -> [Item] {
        var held: [String: Int] = [:]
        var ranked: [(item: Item, bytesSince: Int)] = []
        for item in tasks.values.joined().sorted(by: { $0.number > $1.number }) {
            held[item.owner, default: 0] += item.entry.bytes
            ranked.append((item, held[item.owner, default: 0]))
        }
        var taken: Int = 0
        return ranked.sorted { $0.bytesSince > $1.bytesSince }.map(\.item).prefix { item in
            defer { taken += item.entry.bytes }
            return taken < limit
        }
    }

    mutating func remove(_ items: [Item]) {
        let numbers: Set<UInt64> = Set(items.map(\.number))
        for task in Set(items.map(\.task)) {
            var kept: [Item] = []
            for item in tasks[task] ?? [] {
                if numbers.contains(item.number) { bytes -= item.entry.bytes } else { kept.append(item) }
            }
            tasks[task] = kept.isEmpty ? nil : kept
        }
    }

    /// Leaves one gap for each task that loses entries. Gaps give way too once they fill half of the buffer.
    private mutating func dropOldest(bytes amount: Int) -> Int {
        let items = excess(bytes: amount)
        let gapBytes = tasks.values.joined().reduce(0) { $0 + ($1.dropped > 0 ? $1.entry.bytes : 0) }
        remove(items)
        for (task, lost) in Dictionary(grouping: items, by: \.task) {
            guard gapBytes < limitBytes / 2 || lost.contains(where: { $0.dropped == 0 }) else { continue }
            let count = lost.reduce(0) { $0 + max(1, $1.dropped) }
            let first = lost.first { $0.entry.kind != .promptMessage } ?? lost[0]
            let position = JournalEntry.Position(first.entry.position.startedAt, id: "gap.buffer.\(first.number)")
            let gap = JournalEntry.gap(
                at: position, count: count, reason: "a node's buffer was full without PostgreSQL")
            lastNumber += 1
            tasks[task, default: []].append(
                Item(number: lastNumber, task: task, owner: first.owner, entry: gap, dropped: count))
            bytes += gap.bytes
        }
        return items.count { $0.dropped == 0 }
    }
}

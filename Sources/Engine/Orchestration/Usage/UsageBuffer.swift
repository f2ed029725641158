import Providers

/// The model calls that this node has finished and the usage ledger does not have yet. When it is full, it drops new ones.
struct UsageBuffer: WriteBuffer {
    typealias Item = (id: Int64, record: UsageRecord)

    private static let batchCalls = 5_000

    private let capacity: Int
    private var waiting: ArraySlice<Item> = []
    /// Starts at random, so that nodes need not agree on IDs.
    private var nextID = Int64.random(in: 0..<1 << 62)
    /// A batch does not change until it is written, so that a repeated write counts once.
    private(set) var oldestBatch: [Item] = []

    init(capacity: Int) { self.capacity = capacity }

    var count: Int { oldestBatch.count + waiting.count }

    /// - Returns: how many calls were dropped.
    mutating func add(_ record: UsageRecord) -> Int {
        guard count < capacity else { return 1 }
        waiting.append((nextID, record))
        nextID += 1
        return 0
    }

    mutating func closeBatch() {
        guard oldestBatch.isEmpty else { return }
        oldestBatch = Array(waiting.prefix(Self.batchCalls))
        waiting.removeFirst(oldestBatch.count)
        // An empty slice would keep the storage of all earlier calls.
        if waiting.isEmpty { waiting = [] }
    }

    mutating func remove(_ items: [Item]) { oldestBatch = [] }
}

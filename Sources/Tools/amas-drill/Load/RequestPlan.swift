import RaftSimulation

/// Decides which request comes next.
struct RequestPlan {
    struct Request: Equatable {
        var kind: Operation.Kind
        var key: Int
        /// What is cancelled or read.
        var task: String?
    }

    /// The life of one key. Repeated creations test the idempotency key; the reads surround the one change.
    private static let cycle: [Operation.Kind] = [.create, .create, .read, .read, .cancel, .read, .create, .read]

    private var random: RandomStream
    /// Keys count up from 1.
    private(set) var lastKey = 0
    private var current: (key: Int, task: String?) = (0, nil)
    private var lastCreated: (key: Int, task: String)?
    private var place = 0

    init(seed: UInt64) { random = RandomStream(seed: seed, subject: .workload) }

    mutating func next(of workload: Workload) -> Request {
        let draw = Int.random(in: 0..<100, using: &random)
        if draw < workload.taskPercent + workload.chatPercent {
            return Request(kind: draw < workload.taskPercent ? .submit : .chat, key: newKey())
        }
        if place == 0 { current = (newKey(), nil) }
        defer { place = (place + 1) % Self.cycle.count }
        let kind = Self.cycle[place]
        if let task = current.task { return Request(kind: kind, key: current.key, task: kind == .create ? nil : task) }
        // Reads go on while no write gets through: that is when a deposed leader would answer with old state.
        if kind == .read, let lastCreated { return Request(kind: .read, key: lastCreated.key, task: lastCreated.task) }
        return Request(kind: .create, key: current.key)
    }

    mutating func created(_ task: String, key: Int) {
        if key == current.key { current.task = task }
        lastCreated = (key, task)
    }

    private mutating func newKey() -> Int {
        lastKey += 1
        return lastKey
    }
}

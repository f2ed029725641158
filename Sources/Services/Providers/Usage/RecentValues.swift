/// A dictionary that keeps at least the `capacity` keys that were written last, and at most twice as many.
struct RecentValues<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let capacity: Int
    private var current: [Key: Value] = [:]
    private var previous: [Key: Value] = [:]

    init(capacity: Int) { self.capacity = capacity }

    subscript(key: Key) -> Value? { current[key] ?? previous[key] }

    mutating func set(_ value: Value, for key: Key) {
        current[key] = value
        guard current.count >= capacity else { return }
        previous = current
        current = [:]
    }
}

/// Entries within a byte budget. The least recently used entry is evicted first.
struct MemoryStore: Sendable {
    /// A node of a doubly linked list, from the most recently used entry to the least.
    private struct Entry {
        let key: CacheKey
        let bytes: [UInt8]
        let expiry: ContinuousClock.Instant
        var newer: Int?
        var older: Int?
    }

    /// What an entry costs beyond its bytes: the key, the list node, the dictionary slot and allocation headers.
    static let overheadBytes = 320

    let capacityBytes: Int
    private(set) var usedBytes = 0
    private var positions: [CacheKey: Int] = [:]
    private var entries: [Entry] = []
    private var newest: Int?
    private var oldest: Int?

    init(capacityBytes: Int) { self.capacityBytes = capacityBytes }

    var count: Int { entries.count }

    mutating func value(for key: CacheKey, at now: ContinuousClock.Instant) -> [UInt8]? {
        guard let position = positions[key] else { return nil }
        guard entries[position].expiry > now else {
            remove(key)
            return nil
        }
        unlink(position)
        linkAsNewest(position)
        return entries[position].bytes
    }

    /// Returns the number of entries that were evicted to make room.
    @discardableResult
    mutating func insert(_ bytes: [UInt8], for key: CacheKey, until expiry: ContinuousClock.Instant) -> Int {
        remove(key)
        let cost = bytes.count + Self.overheadBytes
        guard cost <= capacityBytes else { return 0 }
        var evicted = 0
        while usedBytes + cost > capacityBytes, let oldest {
            remove(entries[oldest].key)
            evicted += 1
        }
        // A buffer that grew by doubling holds memory that the budget would not count.
        let compact = bytes.capacity > bytes.count + 64 ? bytes.withUnsafeBufferPointer { Array($0) } : bytes
        positions[key] = entries.count
        entries.append(Entry(key: key, bytes: compact, expiry: expiry))
        linkAsNewest(entries.count - 1)
        usedBytes += cost
        return evicted
    }

    mutating func remove(_ key: CacheKey) {
        guard let position = positions.removeValue(forKey: key) else { return }
        unlink(position)
        usedBytes -= entries[position].bytes.count + Self.overheadBytes
        // The last entry moves into the gap.
        let last = entries.removeLast()
        guard position < entries.count else { return }
        entries[position] = last
        positions[last.key] = position
        if let newer = last.newer { entries[newer].older = position } else { newest = position }
        if let older = last.older { entries[older].newer = position } else { oldest = position }
    }

    /// Removes expired entries from the least recently used end, up to the first live one.
    mutating func removeExpired(at now: ContinuousClock.Instant) {
        while let oldest, entries[oldest].expiry <= now { remove(entries[oldest].key) }
    }

    private mutating func unlink(_ position: Int) {
        let (newer, older) = (entries[position].newer, entries[position].older)
        if let newer { entries[newer].older = older } else { newest = older }
        if let older { entries[older].newer = newer } else { oldest = newer }
    }

    private mutating func linkAsNewest(_ position: Int) {
        entries[position].newer = nil
        entries[position].older = newest
        if let newest { entries[newest].newer = position } else { oldest = position }
        newest = position
    }
}

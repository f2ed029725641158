import Glibc

/// Counts the values of one column by their hashes: exactly while memory allows, then with HyperLogLog.
struct ValueCounter {
    private struct Slot {
        var hash: UInt64 = 0
        var count: UInt32 = 0
        /// In `texts`, from 1; 0 if the text was not kept.
        var text: UInt32 = 0
    }

    /// Larger tables miss the processor's cache on every lookup.
    private static let maximumSlots: Int = 1 << 19
    /// The most frequent values that are still counted after the table has overflowed.
    private static let survivors: Int = 64
    /// 16,384 registers give a standard error of 0.8 %.
    private static let registerBits: UInt64 = 14
    private static let keptTexts: Int = 10_000
    /// Lookups in a table with more slots are batched, so that their cache misses overlap.
    private static let cachedSlots: Int = 2_048
    private static let batch: Int = 128

    private var slots: [Slot] = Array(repeating: Slot(), count: 16)
    private var used: Int = 0
    private var texts: [String] = []
    private var registers: [UInt8] = []
    /// Values that are not yet counted, with the end of each one's text in `pendingText`.
    private var pending: [(hash: UInt64, end: Int)] = []
    private var pendingText: [UInt8] = []
    /// Keeps the loads that warm the cache from being optimized away.
    private var warmed: UInt32 = 0
    private(set) var isExact: Bool = true

    /// - Parameters:
    ///   - text: empty if the value is never shown.
    ///   - budget: the bytes that the counters of all columns may still allocate.
    @inline(__always)
    mutating func add(_ hash: UInt64, text: Bytes, budget: inout Int) {
        guard slots.count > Self.cachedSlots, text.count <= 256 else { return count(hash, text: text, budget: &budget) }
        if text.count > 0 { pendingText.append(contentsOf: text) }
        pending.append((hash, pendingText.count))
        if pending.count == Self.batch { flush(budget: &budget) }
    }

    /// Must be called after the last value.
    @_optimize(speed)
    mutating func flush(budget: inout Int) {
        let (mask, values, bytes) = (slots.count &- 1, pending, pendingText)
        var sum: UInt32 = 0
        for value in values { sum &+= slots[Int(truncatingIfNeeded: value.hash) & mask].count }
        warmed = sum
        bytes.withUnsafeBufferPointer { text in
            var start = 0
            for value in values {
                count(value.hash, text: text.part(start, value.end), budget: &budget)
                start = value.end
            }
        }
        (pending, pendingText) = ([], [])
        pending.reserveCapacity(values.count)
        pendingText.reserveCapacity(bytes.count)
    }

    @inline(__always)
    private mutating func count(_ hash: UInt64, text: Bytes, budget: inout Int) {
        let index = slot(for: hash)
        if slots[index].count > 0 {
            slots[index].count &+= 1
            // Beyond the first values, only those that repeat can become the most frequent.
            if slots[index].count == 2, slots[index].text == 0, text.count > 0 { keep(text, in: index, &budget) }
        } else if isExact {
            insert(hash, text: text, at: index, &budget)
        } else {
            register(hash)
        }
    }

    var distinct: Int {
        guard !isExact else { return used - (texts.count - Set(texts).count) * (hasAllTexts ? 1 : 0) }
        let size = Double(registers.count)
        let estimate = 0.7213 * size * size / registers.reduce(0) { $0 + exp2(-Double($1)) }
        let empty = registers.count { $0 == 0 }
        return Int(estimate <= 2.5 * size && empty > 0 ? size * log(size / Double(empty)) : estimate)
    }

    /// The most frequent first. Texts that differ only in their Unicode normalization are one value.
    func mostFrequent(_ limit: Int) -> [(text: String, count: Int)] {
        var counts: [String: Int] = [:]
        for slot in slots where slot.text > 0 { counts[texts[Int(slot.text) - 1], default: 0] += Int(slot.count) }
        return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(limit).map { ($0.key, $0.value) }
    }

    func text(of hash: UInt64) -> String? {
        let index = Int(slots[slot(for: hash)].text)
        return index > 0 ? texts[index - 1] : nil
    }

    /// Whether every value's text was kept in full, so that equal texts are equal values.
    private var hasAllTexts: Bool {
        texts.count == used && !texts.contains { $0.contains("…") || $0.contains(" masked]") }
    }

    @inline(__always)
    private func slot(for hash: UInt64) -> Int {
        let mask = slots.count &- 1
        var index = Int(truncatingIfNeeded: hash) & mask
        while slots[index].count > 0, slots[index].hash != hash { index = (index &+ 1) & mask }
        return index
    }

    @inline(__always)
    private mutating func register(_ hash: UInt64) {
        let index = Int(truncatingIfNeeded: hash &>> (64 &- Self.registerBits))
        let rank = UInt8(truncatingIfNeeded: (hash &<< Self.registerBits | 1).leadingZeroBitCount &+ 1)
        if rank > registers[index] { registers[index] = rank }
    }

    private mutating func keep(_ text: Bytes, in index: Int, _ budget: inout Int) {
        guard texts.count < Self.keptTexts, budget > 0 || texts.count < Self.survivors else { return }
        texts.append(text.excerpt(80))
        slots[index].text = UInt32(texts.count)
        budget -= 128
    }

    private mutating func insert(_ hash: UInt64, text: Bytes, at index: Int, _ budget: inout Int) {
        slots[index] = Slot(hash: hash, count: 1)
        used += 1
        if used <= 1_000, text.count > 0 { keep(text, in: index, &budget) }
        guard 2 * used > slots.count else { return }
        var entries = slots.filter { $0.count > 0 }
        let bytes = slots.count * MemoryLayout<Slot>.stride
        var size = 2 * slots.count
        if size <= 16 * Self.survivors || (size <= Self.maximumSlots && bytes <= budget) {
            budget -= bytes
        } else {
            isExact = false
            registers = Array(repeating: 0, count: 1 << Self.registerBits)
            for entry in entries { register(entry.hash) }
            entries = Array(entries.filter { $0.count > 1 }.sorted { $0.count > $1.count }.prefix(Self.survivors))
            size = 16 * Self.survivors
            budget += bytes
        }
        slots = Array(repeating: Slot(), count: size)
        for entry in entries { slots[slot(for: entry.hash)] = entry }
    }
}

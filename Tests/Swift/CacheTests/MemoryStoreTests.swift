import Telemetry
import TestSupport
import Testing

@testable import Cache

@Suite("The cache's memory level and Redis format")
struct MemoryStoreTests {
    @Test("the store agrees with a plain list in order of use", arguments: 0..<5 as Range<UInt64>)
    func reference(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var store = MemoryStore(capacityBytes: 8 * MemoryStore.overheadBytes)
        var list: [(key: CacheKey, bytes: [UInt8], expiry: ContinuousClock.Instant)] = []
        var size: Int { list.reduce(0) { $0 + $1.bytes.count + MemoryStore.overheadBytes } }
        var now = ContinuousClock.now
        for step in 0..<3000 {
            now += .seconds(1)
            let key = CacheKey(.task, "\(random.below(12))")
            switch random.below(10) {
            case 0..<4:
                let bytes = [UInt8](repeating: UInt8(step % 256), count: random.chance(3) ? 5000 : random.below(300))
                let expiry = now + .seconds(random.below(40))
                list.removeAll { $0.key == key }
                if bytes.count < 5000 { list.append((key, bytes, expiry)) }
                let before = list.count
                while size > store.capacityBytes { list.removeFirst() }
                #expect(store.insert(bytes, for: key, until: expiry) == before - list.count)
            case 4..<8:
                let entry = list.first { $0.key == key && $0.expiry > now }
                list = list.filter { $0.key != key } + (entry.map { [$0] } ?? [])
                #expect(store.value(for: key, at: now) == entry?.bytes)
            case 8:
                list.removeAll { $0.key == key }
                store.remove(key)
            default:
                list = Array(list.drop { $0.expiry <= now })
                store.removeExpired(at: now)
            }
            #expect(store.usedBytes == size && store.count == list.count)
        }
    }

    @Test("a stored value is rejected if any byte changes, if it is cut, or under another key")
    func checksum() {
        let (key, value) = (CacheKey(.task, "a"), SealedValue([1, 2, 3], expiry: .system()))
        let stored = value.stored(for: key)
        #expect(SealedValue(stored: stored, for: key, largestBytes: 3) == value)
        #expect(SealedValue(stored: stored, for: CacheKey(.task, "b"), largestBytes: 3) == nil)
        #expect(SealedValue(stored: stored, for: CacheKey(.graph, "a"), largestBytes: 3) == nil)
        for index in stored.indices {
            var damaged = stored
            damaged[index] ^= 1
            #expect(SealedValue(stored: damaged, for: key, largestBytes: 3) == nil)
            #expect(SealedValue(stored: Array(stored[..<index]), for: key, largestBytes: 3) == nil)
        }
    }

    @Test("values are compressed, and expand no further than the limit", arguments: [0, 1, 100_000])
    func compression(count: Int) {
        let (key, value) = (CacheKey(.task, "a"), SealedValue([UInt8](repeating: 7, count: count), expiry: .system()))
        let stored = value.stored(for: key)
        #expect(stored.count < 1000)
        #expect(SealedValue(stored: stored, for: key, largestBytes: count) == value)
        #expect(count == 0 || SealedValue(stored: stored, for: key, largestBytes: count - 1) == nil)
    }
}

/// Finds repeated rows and keys from one 64-bit hash for each row.
struct RepeatFinder {
    private struct Key {
        var column: Int
        var hashes: [UInt64] = []
    }

    /// Hashes that are compared at a time. This bounds the table to 16 MB.
    private static let partitionSize: Int = 1 << 20

    /// The hashes that may be kept; later rows are not compared.
    private let limit: Int
    private var rows: [UInt64] = []
    private var keys: [Key] = []
    /// The rows that do not begin on the line after the previous row.
    private var lineJumps: [(row: UInt32, line: UInt32)] = []
    private var lastLine: Int = -1
    private var isFull: Bool = false

    init(limit: Int) { self.limit = limit }

    var comparedRows: Int { rows.count }

    /// Must be called before the first row.
    mutating func watch(column: Int) { keys.append(Key(column: column)) }

    mutating func stopWatching(where isNoKey: (Int) -> Bool) { keys.removeAll { isNoKey($0.column) } }

    /// - Parameter cells: the hash of each column's value; 0 if it is missing.
    @inline(__always)
    mutating func add(_ row: UInt64, cells: [UInt64], line: Int) {
        if rows.count &* (1 &+ keys.count) &+ lineJumps.count >= limit { isFull = true }
        guard !isFull else { return }
        if line != lastLine &+ 1 { lineJumps.append((UInt32(clamping: rows.count), UInt32(clamping: line))) }
        lastLine = line
        rows.append(row)
        var index = 0
        while index < keys.count {
            let hash = cells[keys[index].column]
            keys[index].hashes.append(hash)
            index &+= 1
        }
    }

    /// The repeated rows, and for each watched column the keys that are repeated in otherwise different rows.
    mutating func finish() -> (rows: Examples<Repeat>, keys: [Int: Examples<Repeat>]) {
        var isRepeated = [Bool](repeating: false, count: rows.count)
        let repeatedRows = repeats(in: rows) { isRepeated[$0] = true }
        rows = []
        var repeatedKeys: [Int: Examples<Repeat>] = [:]
        while var key = keys.popLast() {
            for row in key.hashes.indices where isRepeated[row] { key.hashes[row] = 0 }
            repeatedKeys[key.column] = repeats(in: key.hashes) { _ in }
        }
        return (repeatedRows, repeatedKeys)
    }

    @_optimize(speed)
    private func repeats(in hashes: [UInt64], found: (Int) -> Void) -> Examples<Repeat> {
        func powerOfTwo(atLeast count: Int) -> Int { 1 << (Int.bitWidth - max(0, count - 1).leadingZeroBitCount) }
        let partitions = powerOfTwo(atLeast: (hashes.count + Self.partitionSize - 1) / Self.partitionSize)
        let mask = powerOfTwo(atLeast: 2 * hashes.count / partitions + 16) - 1
        var result = Examples<Repeat>()
        var members = [UInt32](repeating: 0, count: 1_025)
        for partition in 0..<UInt64(partitions) {
            // A slot holds the upper half of a hash, and its row plus 1.
            var slots = [UInt64](repeating: 0, count: mask + 1)
            let before = result.items.count
            for start in stride(from: 0, to: hashes.count, by: 1_024) {
                var count = 0
                for row in start..<min(start + 1_024, hashes.count) {
                    members[count] = UInt32(truncatingIfNeeded: row)
                    count &+= (hashes[row] &>> 24) & UInt64(partitions &- 1) == partition ? 1 : 0
                }
                for member in 0..<count {
                    let row = Int(members[member])
                    guard hashes[row] != 0, let first = Self.insert(row, of: hashes, into: &slots) else { continue }
                    found(row)
                    result.count += 1
                    if result.items.count - before < Examples<Repeat>.limit {
                        result.items.append(
                            Repeat(
                                line: line(of: row), firstLine: line(of: first), row: row + 1, firstRow: first + 1,
                                hash: hashes[row]))
                    }
                }
            }
        }
        result.items = Array(result.items.sorted { $0.row < $1.row }.prefix(Examples<Repeat>.limit))
        return result
    }

    /// Returns the earlier row with the same hash, if there is one.
    @inline(__always)
    private static func insert(_ row: Int, of hashes: [UInt64], into slots: inout [UInt64]) -> Int? {
        let (hash, mask) = (hashes[row], slots.count &- 1)
        var index = Int(truncatingIfNeeded: hash) & mask
        while slots[index] != 0 {
            let earlier = Int(slots[index] & 0xFFFF_FFFF) &- 1
            if slots[index] &>> 32 == hash &>> 32, hashes[earlier] == hash { return earlier }
            index = (index &+ 1) & mask
        }
        slots[index] = hash & ~0xFFFF_FFFF | UInt64(row &+ 1)
        return nil
    }

    private func line(of row: Int) -> Int {
        var (low, high) = (0, lineJumps.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if Int(lineJumps[middle].row) <= row { low = middle } else { high = middle }
        }
        return Int(lineJumps[low].line) + row - Int(lineJumps[low].row)
    }
}

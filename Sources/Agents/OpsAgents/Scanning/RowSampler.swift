/// Selects a reproducible random share of numbered rows: all at first, and half as many after each `halve`.
struct RowSampler {
    private var mask: UInt64 = 0

    /// How many rows one selected row stands for.
    var weight: Int { Int(mask) + 1 }

    @inline(__always)
    func selects(_ row: Int) -> Bool { mask == 0 || UInt64(truncatingIfNeeded: row).mixed & mask == 0 }

    /// - Returns: for each of the first `rows` rows that was selected, whether it still is.
    mutating func halve(rows: Int) -> [Bool] {
        let before = self
        mask = mask << 1 | 1
        var kept: [Bool] = []
        for row in 0..<rows where before.selects(row) { kept.append(selects(row)) }
        return kept
    }
}

extension Array {
    /// Keeps, in place, the elements whose flag is true.
    mutating func keep(_ flags: [Bool]) {
        var next = 0
        for index in indices where flags[index] {
            self[next] = self[index]
            next += 1
        }
        removeLast(count - next)
    }
}

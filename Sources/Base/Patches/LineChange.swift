/// Adjacent lines of an old text that are replaced by adjacent lines of a new one. Either range may be empty.
public struct LineChange: Sendable, Equatable {
    public let old: Range<Int>
    public let new: Range<Int>

    /// The shortest edit takes quadratic time and memory, so more lines than this are first divided.
    private static let mostComparedLines = 2_000

    /// The ranges are indices of the slices.
    public static func between(_ old: ArraySlice<TextLine>, _ new: ArraySlice<TextLine>) -> [LineChange] {
        let head = zip(old, new).prefix { $0 == $1 }.count
        let tail = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix { $0 == $1 }.count
        let old = old.dropFirst(head).dropLast(tail)
        let new = new.dropFirst(head).dropLast(tail)
        guard old.count + new.count > mostComparedLines else { return shortestEdit(old, new) }
        guard let anchor = anchor(old, new) else { return [LineChange(old: old.indices, new: new.indices)] }
        return between(old[..<anchor.old], new[..<anchor.new])
            + between(old[(anchor.old + 1)...], new[(anchor.new + 1)...])
    }

    /// A line from the middle half of the old text that the new one has too, and as rarely as possible.
    private static func anchor(_ old: ArraySlice<TextLine>, _ new: ArraySlice<TextLine>) -> (old: Int, new: Int)? {
        let positions = Dictionary(grouping: new.indices) { new[$0] }
        let middle = old.indices.dropFirst(old.count / 4).dropLast(old.count / 4)
        let candidates = middle.compactMap { index in positions[old[index]].map { (old: index, new: $0) } }
        guard let rarest = candidates.min(by: { $0.new.count < $1.new.count }) else { return nil }
        let expected = new.startIndex + rarest.old - old.startIndex
        return rarest.new.min { abs($0 - expected) < abs($1 - expected) }.map { (rarest.old, $0) }
    }

    private static func shortestEdit(_ old: ArraySlice<TextLine>, _ new: ArraySlice<TextLine>) -> [LineChange] {
        var removed: Set<Int> = []
        var inserted: Set<Int> = []
        for step in new.difference(from: old) {
            switch step {
            case .remove(let offset, _, _): removed.insert(old.startIndex + offset)
            case .insert(let offset, _, _): inserted.insert(new.startIndex + offset)
            }
        }
        var changes: [LineChange] = []
        var position = (old: old.startIndex, new: new.startIndex)
        while position.old < old.endIndex || position.new < new.endIndex {
            let start = position
            while removed.contains(position.old) { position.old += 1 }
            while inserted.contains(position.new) { position.new += 1 }
            if start != position {
                changes.append(LineChange(old: start.old..<position.old, new: start.new..<position.new))
            }
            position.old += 1
            position.new += 1
        }
        return changes
    }
}

extension FilePatch {
    private static let contextLines = 3

    /// - Parameters:
    ///   - original: nil for a new file.
    ///   - changes: in order. None of them covers a hidden line.
    ///   - hidden: the indices of old lines that must not appear as context.
    public init(path: String, original: [TextLine]?, new: [TextLine], changes: [LineChange], hidden: Set<Int> = []) {
        self.init(path: path, isNew: original == nil)
        let old = original ?? []
        var end = 0
        for (number, change) in changes.enumerated() {
            let earliest = max(end, change.old.lowerBound - Self.contextLines)
            let start = (earliest..<change.old.lowerBound).last(where: hidden.contains).map { $0 + 1 } ?? earliest
            var hunk = (start == end ? hunks.popLast() : nil) ?? Hunk(offset: start)
            let next = number + 1 < changes.count ? changes[number + 1].old.lowerBound : old.count
            let latest = min(next, change.old.upperBound + Self.contextLines)
            end = (change.old.upperBound..<latest).first(where: hidden.contains) ?? latest
            hunk.lines += old[start..<change.old.lowerBound].map { Line(kind: .context, bytes: $0) }
            hunk.lines += old[change.old].map { Line(kind: .removed, bytes: $0) }
            hunk.lines += new[change.new].map { Line(kind: .added, bytes: $0) }
            hunk.lines += old[change.old.upperBound..<end].map { Line(kind: .context, bytes: $0) }
            hunk.endsWithoutContext = end == change.old.upperBound && end < old.count
            hunks.append(hunk)
        }
    }
}

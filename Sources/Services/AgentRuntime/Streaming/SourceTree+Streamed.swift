import AnalysisKit

extension SourceTree {
    /// Removes files that another tool has streamed, so that they are neither examined again nor reported as skipped.
    /// - Parameters:
    ///   - sizes: the stored sizes of the files, by path.
    ///   - fileBytes: the size limit with which this tree was read.
    public mutating func removeStreamed(_ sizes: [String: Int], fileBytes: Int) {
        guard !sizes.isEmpty else { return }
        let loaded = Set(files.map(\.path))
        files.removeAll { sizes[$0.path] != nil }
        var bySkipReason: [SkipReason: [Int]] = [:]
        for (path, size) in sizes where !loaded.contains(path) {
            let reason: SkipReason = path.hasSuffix(".gz") ? .binary : size > fileBytes ? .tooLarge : .beyondLimits
            bySkipReason[reason, default: []].append(size)
        }
        var rest = Skipped()
        for group in skipped.all {
            let examples = group.examples.filter { sizes[$0] == nil }
            for index in 0..<max(0, group.count - (bySkipReason[group.reason]?.count ?? 0)) {
                rest.add(group.reason, index < examples.count ? examples[index] : name)
            }
        }
        rest.tooLargeBytes = max(0, bySkipReason[.tooLarge, default: []].reduce(skipped.tooLargeBytes, -))
        rest.beyondLimitsBytes = max(0, bySkipReason[.beyondLimits, default: []].reduce(skipped.beyondLimitsBytes, -))
        (rest.entriesExhausted, rest.unreadRest) = (skipped.entriesExhausted, skipped.unreadRest)
        skipped = rest
    }
}

/// How far a text is scanned, and what was found in it so far.
///
/// The text may grow at its end. Every decision depends only on the bytes from ``longestContextBytes`` before the
/// position to a bounded distance behind it. Where it would need bytes that have not come, the scan stops, and goes on
/// there when there are more: so pieces give what the whole gives.
struct PIIScan: Sendable {
    /// What is looked at of the text before a position.
    static let longestContextBytes = 512

    /// Everything before it is decided.
    var position = 0
    /// In order, without overlaps. A later one can still take the place of the last ones, if it begins before them.
    var findings: [PIIFinding] = []

    /// - Parameter isComplete: whether the text ends where the bytes do.
    /// - Returns: the first byte that may belong to a finding that is not decided.
    @discardableResult
    mutating func proceed(over bytes: UnsafeBufferPointer<UInt8>, isComplete: Bool) -> Int {
        var hasReachedEnd = false
        return withUnsafeMutablePointer(to: &hasReachedEnd) { hasReachedEnd in
            PIIScanner.scan(bytes, hasReachedEnd) { scanner in
                proceed(with: scanner, isComplete: isComplete)
                return isComplete ? bytes.count : scanner.firstUndecided(before: position)
            }
        }
    }

    private mutating func proceed(with scanner: PIIScanner, isComplete: Bool) {
        var place = position
        while place < scanner.bytes.count {
            guard scanner.isTrigger(place) else {
                place += 1
                continue
            }
            scanner.hasReachedEnd.pointee = false
            let step = scanner.examine(place)
            if scanner.hasReachedEnd.pointee, !isComplete { break }
            precondition(step.next > place, "every step goes on")
            if let finding = step.finding { add(finding) }
            place = step.next
        }
        position = place
    }

    /// Of two that overlap the one that begins first is kept; the later one if they begin together.
    private mutating func add(_ finding: PIIFinding) {
        while let last = findings.last, last.end > finding.start {
            guard finding.start <= last.start else { return }
            findings.removeLast()
        }
        findings.append(finding)
    }
}

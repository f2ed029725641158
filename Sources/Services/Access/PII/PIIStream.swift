/// Finds personal data and credentials in a text that comes in pieces, of any size and cut anywhere: the same as
/// ``PIIDetector`` finds in the whole.
///
/// It holds back only what may yet belong to a finding: most often the last word, never more than
/// ``PIIDetector/longestFindingBytes`` and a little.
public struct PIIStream: Sendable {
    /// The next part of the text, with everything that is in it.
    public struct Part: Sendable {
        public var bytes: [UInt8] = []
        /// In order; their places are those in `bytes`.
        public var findings: [PIIFinding] = []
    }

    /// What was not given yet, and before it what its meaning may depend on.
    private var window: [UInt8] = []
    private var given = 0
    private var scan = PIIScan()

    public init() {}

    /// - Returns: what is decided now; may be empty.
    public mutating func append(_ piece: ArraySlice<UInt8>) -> Part {
        window += piece
        return next(isLast: false)
    }

    /// The rest. Nothing may be appended afterwards.
    public mutating func finish() -> Part { next(isLast: true) }

    private mutating func next(isLast: Bool) -> Part {
        var scan = scan
        var border = window.withUnsafeBufferPointer { scan.proceed(over: $0, isComplete: isLast) }
        // A finding is given out whole.
        if let open = scan.findings.first(where: { $0.end > border }) { border = min(border, open.start) }
        guard border > given else {
            self.scan = scan
            return Part()
        }
        let ready = scan.findings.prefix { $0.end <= border }
        let part = Part(bytes: Array(window[given..<border]), findings: ready.map { $0.moved(by: -given) })
        scan.findings.removeFirst(ready.count)
        self.scan = scan
        given = border
        forget()
        return part
    }

    /// Bytes that are removed at once, because it moves all others.
    private static let forgottenBytes = 4096

    private mutating func forget() {
        let excess = given - PIIScan.longestContextBytes
        guard excess >= Self.forgottenBytes else { return }
        window.removeFirst(excess)
        given -= excess
        scan.position -= excess
        scan.findings = scan.findings.map { $0.moved(by: -excess) }
    }
}

extension PIIFinding {
    fileprivate func moved(by distance: Int) -> PIIFinding {
        var moved = self
        moved.start += distance
        moved.end += distance
        return moved
    }
}

/// Looks closer at a place of a text where a byte may belong to a finding.
///
/// It is nothing but pointers: whatever it looks up costs no counting of references.
///
/// The extensions know the kinds: `+Words`, `+Numbers`, `+Addresses`, `+Secrets`.
struct PIIScanner {
    /// A finding begins at most so far before the position at which it is seen, unless white space comes first.
    static let longestReachBytes = 256

    let bytes: UnsafeBufferPointer<UInt8>
    /// Set where a decision asks for a byte behind the last one.
    let hasReachedEnd: UnsafeMutablePointer<Bool>
    /// ``ByteClass/table``
    let classes: UnsafeBufferPointer<ByteClass>
    /// ``KnownWord/table``
    let words: UnsafeBufferPointer<KnownWord.Entry>
    /// ``SecretPrefixes/masks``
    let prefixMasks: UnsafeBufferPointer<UInt64>

    /// - Parameter body: must not keep the scanner.
    static func scan<Result>(
        _ bytes: UnsafeBufferPointer<UInt8>, _ hasReachedEnd: UnsafeMutablePointer<Bool>, _ body: (PIIScanner) -> Result
    ) -> Result {
        ByteClass.table.withUnsafeBufferPointer { classes in
            KnownWord.table.withUnsafeBufferPointer { words in
                SecretPrefixes.shared.masks.withUnsafeBufferPointer { masks in
                    body(
                        PIIScanner(
                            bytes: bytes, hasReachedEnd: hasReachedEnd, classes: classes, words: words,
                            prefixMasks: masks))
                }
            }
        }
    }

    /// What was seen at a position, and where to go on.
    struct Step {
        var next: Int
        var finding: PIIFinding?

        init(next: Int) {
            self.next = next
        }

        /// - Parameter next: nil for the end of the finding.
        init(_ kind: PIIKind, _ start: Int, _ end: Int, score: Double, next: Int? = nil) {
            self.next = next ?? end
            finding = PIIFinding(kind: kind, start: start, end: end, score: score)
        }
    }

    /// Whether there is anything to look closer at.
    @inline(__always)
    func isTrigger(_ place: Int) -> Bool { classes[Int(bytes[place])].contains(.trigger) }

    func examine(_ place: Int) -> Step {
        let byte = bytes[place]
        switch byte {
        // Atlassian's prefix has no rare byte before this digit, at which the rest of a word would be skipped.
        case UInt8(ascii: "3") where passed(place - 1) == UInt8(ascii: "T"):
            let step = secret(at: place)
            return step.finding == nil ? word(at: place) : step
        case UInt8(ascii: "0")...UInt8(ascii: "9"): return word(at: place)
        case UInt8(ascii: "@"): return address(at: place, behind: place + 1)
        case UInt8(ascii: ":"): return hexadecimalGroups(at: place)
        case UInt8(ascii: "%"):
            // In the query of a URL.
            let isAt = self[place + 1] == UInt8(ascii: "4") && self[place + 2] == UInt8(ascii: "0")
            return isAt ? address(at: place, behind: place + 3) : Step(next: place + 1)
        case UInt8(ascii: "-"):
            let step = hexadecimalGroups(at: place)
            return step.finding == nil ? secret(at: place) : step
        default: return secret(at: place)
        }
    }

    /// The first byte that may belong to a finding that is seen at the position or behind it.
    func firstUndecided(before position: Int) -> Int {
        var start = position
        while start > 0, position - start < Self.longestReachBytes, !wasAny(start - 1, of: .space) { start -= 1 }
        // A date may begin with its month.
        if let month = month(before: start) { start = month }
        // Characters stay whole.
        while start > 0, start < bytes.count, bytes[start] & 0xC0 == 0x80 { start -= 1 }
        return start
    }

    // MARK: Looking at bytes

    /// The byte at a position that is not before the current one; 0 behind the end.
    subscript(_ place: Int) -> UInt8 {
        @inline(__always) get {
            if place < bytes.count { return bytes[place] }
            hasReachedEnd.pointee = true
            return 0
        }
    }

    /// Whether a byte that is not before the current one is in one of the classes.
    @inline(__always)
    func isAny(_ place: Int, of wanted: ByteClass) -> Bool {
        !classes[Int(self[place])].isDisjoint(with: wanted)
    }

    /// The same of a byte that was passed; false before the beginning.
    @inline(__always)
    func wasAny(_ place: Int, of wanted: ByteClass) -> Bool {
        place >= 0 && !classes[Int(bytes[place])].isDisjoint(with: wanted)
    }

    /// A byte that was passed; 0 before the beginning.
    @inline(__always)
    func passed(_ place: Int) -> UInt8 { place >= 0 ? bytes[place] : 0 }

    /// Where the run of these bytes ends, looking no further than `limit` bytes.
    func end(of wanted: ByteClass, from start: Int, limit: Int) -> Int {
        var end = start
        while end - start < limit, isAny(end, of: wanted) { end += 1 }
        return end
    }

    func matches(_ text: StaticString, at place: Int) -> Bool {
        for index in 0..<text.utf8CodeUnitCount where self[place + index] != text.utf8Start[index] { return false }
        return true
    }
}

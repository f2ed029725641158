/// Finds personal data and credentials in text, by their form, their checksums and the words before them.
///
/// One pass over the bytes, and work that grows with their number whatever they are. Names and postal addresses have no
/// form, and are not found. ``PIIStream`` finds the same in texts that come in pieces.
public enum PIIDetector {
    /// What is less sure than this is no reason to change a text.
    public static let leastScore = 0.4
    /// The longest finding in bytes. Of a longer credential only so much is found.
    public static let longestFindingBytes = 16 << 10

    /// In order; they do not overlap.
    public static func findings(in text: String) -> [PIIFinding] {
        var text = text
        return text.withUTF8(findings)
    }

    /// As ``findings(in:)-(String)``. What is not UTF-8 is no part of any finding.
    public static func findings(in bytes: UnsafeBufferPointer<UInt8>) -> [PIIFinding] {
        var scan = PIIScan()
        scan.proceed(over: bytes, isComplete: true)
        return scan.findings
    }
}

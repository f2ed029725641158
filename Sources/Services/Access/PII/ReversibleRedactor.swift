import Digests
import TextEncoding

/// Redacts the texts of one request with placeholders such as `<EMAIL:5f2c1a90b7d34e68>`, and keeps their values so
/// that the response can be restored. A placeholder depends only on the key, the owner and the value.
public final class ReversibleRedactor {
    private static let hashBytes = 8
    /// Shorter values, and the passwords of examples, occur in ordinary text too.
    private static let distinctiveBytes = 6
    private static let commonWords: Set<String> = [
        "database", "default", "development", "docker", "elastic", "example", "mariadb", "mongodb", "passwd",
        "password", "postgres", "postgresql", "rabbitmq", "secret", "testing", "username",
    ]
    private static let lineNumberDigits = 6
    private static let armorWords: Set<String> = [
        "BEGIN", "BLOCK", "DSA", "EC", "ENCRYPTED", "END", "KEY", "OPENSSH", "PGP", "PRIVATE", "RSA",
    ]

    /// The replaced values by placeholder.
    public private(set) var values: [String: String] = [:]
    private let redactor: Redactor
    private let key: [UInt8]
    private let owner: String
    /// A restored value comes back in the next request, often without the context by which it was detected.
    private var knownKinds: [ArraySlice<UInt8>: PIIKind] = [:]
    /// The lengths of the known values, by their first bytes.
    private var knownLengths: [ArraySlice<UInt8>: Set<Int>] = [:]
    /// Marks the first two bytes of the known values, so that most positions need no lookup.
    private var knownStarts: [Bool] = []

    public init(_ redactor: Redactor, key: [UInt8], owner: String) {
        self.redactor = redactor
        self.key = key
        self.owner = owner
    }

    public func redact(_ text: String) -> String {
        let findings = findings(in: text, isJSON: false)
        guard !findings.isEmpty else { return text }
        return String(
            decoding: Redactor.replacing(findings, in: Array(text.utf8)[...], with: placeholder), as: UTF8.self)
    }

    /// - Parameter unescape: decodes a part of a JSON string.
    public func redactJSON(_ text: String, unescape: (ArraySlice<UInt8>) -> ArraySlice<UInt8>) -> String {
        Redactor.replacing(findings(in: text, isJSON: true), inJSON: text) { kind, found in
            placeholder(for: kind, unescape(found))
        }
    }

    private func placeholder(for kind: PIIKind, _ value: ArraySlice<UInt8>) -> String {
        var text = redactor.replacement(of: kind, value)
        switch redactor.redaction(of: kind) {
        case .keep, .mask: return text
        case .hash: break
        case .replace:
            let code = KeyedHash.code(key: key, Array(owner.utf8) + [0] + value)
            text = "<\(kind.placeholder):\(Hexadecimal.text(code.prefix(Self.hashBytes)))>"
        }
        let plain = String(decoding: value, as: UTF8.self)
        if values.updateValue(plain, forKey: text) == nil { remember(plain, as: kind) }
        return text
    }

    private func remember(_ value: String, as kind: PIIKind) {
        guard value.utf8.count >= Self.distinctiveBytes, !Self.commonWords.contains(value.lowercased()) else { return }
        if knownStarts.isEmpty { knownStarts = Array(repeating: false, count: 1 << 16) }
        let escaped = value.map { "\\\"".contains($0) ? "\\\($0)" : "\($0)" }.joined()
        let ascii = escaped.utf16.map { unit in
            unit < 0x80
                ? String(UnicodeScalar(UInt8(unit))) : "\\u" + Hexadecimal.text([UInt8(unit >> 8), UInt8(unit & 0xFF)])
        }
        for spelling in [value, escaped, ascii.joined()] {
            let bytes = Array(spelling.utf8)[...]
            knownKinds[bytes] = kind
            knownLengths[bytes.prefix(Self.distinctiveBytes), default: []].insert(bytes.count)
            knownStarts[Int(bytes[0]) << 8 | Int(bytes[1])] = true
        }
    }

    private func findings(in text: String, isJSON: Bool) -> [PIIFinding] {
        let detected = redactor.findings(in: text)
        guard !detected.isEmpty || !knownKinds.isEmpty else { return [] }
        let bytes = Array(text.utf8)
        var findings: [PIIFinding] = []
        var position = 0
        for finding in detected {
            findings += knownValues(in: bytes[position..<finding.start], isJSON: isJSON)
            findings +=
                finding.kind == .privateKey
                ? Self.lines(ofKey: bytes[finding.range], after: bytes[..<finding.start].last) : [finding]
            position = finding.end
        }
        return findings + knownValues(in: bytes[position...], isJSON: isJSON)
    }

    private func knownValues(in bytes: ArraySlice<UInt8>, isJSON: Bool) -> [PIIFinding] {
        guard !knownKinds.isEmpty else { return [] }
        var findings: [PIIFinding] = []
        var start = bytes.startIndex
        while start + Self.distinctiveBytes <= bytes.endIndex {
            if knownStarts[Int(bytes[start]) << 8 | Int(bytes[start + 1])],
                let finding = knownValue(at: start, in: bytes)
            {
                findings.append(finding)
                start = finding.end
            } else {
                start += isJSON && bytes[start] == UInt8(ascii: "\\") ? max(Self.escapeLength(bytes[start...]), 2) : 1
            }
        }
        return findings
    }

    private func knownValue(at start: Int, in bytes: ArraySlice<UInt8>) -> PIIFinding? {
        func splitsNumber(at position: Int) -> Bool {
            position > bytes.startIndex && position < bytes.endIndex
                && bytes[position - 1...position].allSatisfy { "0123456789".utf8.contains($0) }
        }
        guard let lengths = knownLengths[bytes[start...].prefix(Self.distinctiveBytes)], !splitsNumber(at: start) else {
            return nil
        }
        for end in lengths.sorted(by: >).map({ start + $0 }) where end <= bytes.endIndex && !splitsNumber(at: end) {
            if let kind = knownKinds[bytes[start..<end]] {
                return PIIFinding(kind: kind, start: start, end: end, score: 1)
            }
        }
        return nil
    }

    /// Each line of a key gets its own placeholder, because tools put line numbers and escapes between the lines.
    private static func lines(ofKey bytes: ArraySlice<UInt8>, after margin: UInt8?) -> [PIIFinding] {
        var findings: [PIIFinding] = []
        var start = bytes.startIndex
        while start < bytes.endIndex {
            var run = bytes[start...].prefix { isAlphanumeric($0) || "+/=".utf8.contains($0) }
            start += max(escapeLength(bytes[start...]), run.count, 1)
            if margin == UInt8(ascii: "+"), run.first == margin { run = run.dropFirst() }
            let word = String(decoding: run, as: UTF8.self)
            let isLineNumber = run.count <= lineNumberDigits && word.allSatisfy(\.isNumber)
            guard !isLineNumber, !armorWords.contains(word) else { continue }
            findings.append(PIIFinding(kind: .privateKey, start: run.startIndex, end: run.endIndex, score: 1))
        }
        return findings
    }

    /// The length of an escape such as `\n` at the start, or 0.
    private static func escapeLength(_ bytes: ArraySlice<UInt8>) -> Int {
        guard bytes.first == UInt8(ascii: "\\"), let letter = bytes.dropFirst().first else { return 0 }
        if letter == UInt8(ascii: "u") { return #"\u0000"#.utf8.count }
        return "nrt/".utf8.contains(letter) ? #"\n"#.utf8.count : 0
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "a")...UInt8(ascii: "z"):
            true
        default: false
        }
    }
}

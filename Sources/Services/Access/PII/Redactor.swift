import Digests
import TextEncoding

/// What is done with a finding.
public enum Redaction: String, CaseIterable, Sendable {
    /// `<EMAIL>`
    case replace
    /// `****1234`: the end of what is no credential may be read, so that people know which one is meant.
    case mask
    /// `<EMAIL:5f2c1a90b7d34e68>`: the same for the same text, as long as the salt is the same.
    case hash
    case keep
}

/// Takes personal data and credentials out of texts.
public struct Redactor: Sendable {
    private let redactions: [PIIKind: Redaction]
    private let salt: [UInt8]
    private let isForMarkdown: Bool
    /// Whether it removes nothing but credentials.
    let keepsPersonalData: Bool
    /// Told of each thing that is taken out.
    var observe: @Sendable (PIIKind) -> Void = { _ in }

    /// - Parameters:
    ///   - salt: of hashes; who does not know it cannot guess what was hashed.
    ///   - isForMarkdown: whether angle brackets would be taken for HTML; then it is `[EMAIL]`.
    public init(salt: [UInt8] = [], isForMarkdown: Bool = false, _ redaction: (PIIKind) -> Redaction) {
        redactions = Dictionary(uniqueKeysWithValues: PIIKind.allCases.map { ($0, redaction($0)) })
        self.salt = salt
        self.isForMarkdown = isForMarkdown
        keepsPersonalData = PIIKind.allCases.allSatisfy { $0.isSecret || redaction($0) == .keep }
    }

    /// Takes out all that it knows.
    public static let strict = Redactor { _ in .replace }
    /// Leaves personal data, and takes out what opens something.
    public static let ofSecrets = Redactor { $0.isSecret ? .replace : .keep }

    public func redact(_ text: String) -> String {
        let findings = changing(PIIDetector.findings(in: text))
        guard !findings.isEmpty else { return text }
        let bytes = Array(text.utf8)
        return String(decoding: Self.replacing(findings, in: bytes[...], with: replacement), as: UTF8.self)
    }

    /// As ``redact(_:)``, of a text that comes in pieces.
    public func redact(_ part: PIIStream.Part) -> [UInt8] {
        Self.replacing(changing(part.findings), in: part.bytes[...], with: replacement)
    }

    /// As ``redact(_:)``, of JSON text that is JSON afterwards: what takes the place of a number is a string.
    public func redactJSON(_ text: String) -> String {
        Self.replacing(findings(in: text), inJSON: text, with: replacement)
    }

    /// The findings that this redactor would replace.
    public func findings(in text: String) -> [PIIFinding] { changing(PIIDetector.findings(in: text)) }

    func redaction(of kind: PIIKind) -> Redaction { redactions[kind] ?? .replace }

    static func replacing(
        _ findings: [PIIFinding], inJSON text: String, with replace: (PIIKind, ArraySlice<UInt8>) -> String
    ) -> String {
        guard !findings.isEmpty else { return text }
        let bytes = Array(text.utf8)
        var (result, place, isInString) = ([UInt8](), 0, false)
        for finding in findings {
            result += bytes[place..<finding.start]
            while place < finding.start {
                if bytes[place] == UInt8(ascii: "\\") {
                    place += 1
                } else if bytes[place] == UInt8(ascii: "\"") {
                    isInString.toggle()
                }
                place += 1
            }
            let replacement = replace(finding.kind, bytes[finding.range])
            result += (isInString ? replacement : "\"\(replacement)\"").utf8
            place = finding.end
        }
        return String(decoding: result + bytes[place...], as: UTF8.self)
    }

    /// As ``redact(_:)``, of a text that may be a JSON object, such as a chart: then it is one afterwards.
    public func redactDocument(_ text: String) -> String {
        text.utf8.first == UInt8(ascii: "{") ? redactJSON(text) : redact(text)
    }

    /// Those of the findings that change the text.
    func changing(_ findings: [PIIFinding]) -> [PIIFinding] {
        findings.isEmpty
            ? findings
            : findings.filter { $0.score >= PIIDetector.leastScore && redactions[$0.kind] != .keep }
    }

    /// - Parameter findings: within the bytes, by their indices.
    static func replacing(
        _ findings: [PIIFinding], in bytes: ArraySlice<UInt8>, with replace: (PIIKind, ArraySlice<UInt8>) -> String
    ) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(bytes.count)
        var place = bytes.startIndex
        for finding in findings {
            result += bytes[place..<finding.start]
            result += replace(finding.kind, bytes[finding.range]).utf8
            place = finding.end
        }
        return result + bytes[place...]
    }

    func replacement(of kind: PIIKind, _ found: ArraySlice<UInt8>) -> String {
        observe(kind)
        switch redactions[kind] {
        case .replace?, nil: return inBrackets(kind.placeholder)
        case .mask?: return Self.masked(kind, found)
        case .hash?:
            let digits = Hexadecimal.text(Digest.sha256(salt + found).prefix(Self.hashBytes))
            return inBrackets("\(kind.placeholder):\(digits)")
        case .keep?: return String(decoding: found, as: UTF8.self)
        }
    }

    private func inBrackets(_ text: String) -> String { isForMarkdown ? "[\(text)]" : "<\(text)>" }

    private static let hashBytes = 8
    /// Characters that a mask leaves, of what is at least twice as long.
    private static let shownCharacters = 4

    /// The finding for people who look for it, and may not see it.
    public static func masked(_ kind: PIIKind, _ found: ArraySlice<UInt8>) -> String {
        let text = String(decoding: found, as: UTF8.self)
        let isLong = text.unicodeScalars.count >= 2 * shownCharacters
        return "****" + (kind.isSecret || !isLong ? "" : String(text.suffix(shownCharacters)))
    }
}

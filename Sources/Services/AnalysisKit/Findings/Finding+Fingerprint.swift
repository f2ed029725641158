import TextEncoding

extension Finding {
    /// Sets the fingerprints of one tool's findings. Identical findings in a file are numbered from its top.
    /// - Parameters:
    ///   - prefix: what the paths of the target's files start with. It is removed from the evidence.
    ///   - relativePath: turns a finding's path into one that is relative to the target.
    public static func fingerprint(_ findings: inout [Finding], prefix: String, relativePath: (String) -> String) {
        var seen: [UInt64: Int] = [:]
        let order: [Int] = findings.indices.sorted {
            (findings[$0].location.line, $0) < (findings[$1].location.line, $1)
        }
        for index in order {
            let finding: Finding = findings[index]
            // Advisories for one dependency differ only in the identifier in their title.
            let identifiers: [Substring] = finding.title.utf8.split(separator: Ascii.space)
                .filter { $0.count { $0 == UInt8(ascii: "-") } >= 2 && !$0.contains(where: "/.:".utf8.contains) }.map {
                    Substring($0)
                }
            let parts: [String] = [
                finding.rule, relativePath(finding.location.path), finding.location.pointer ?? "",
                identifiers.joined(separator: " "), stable(finding.evidence, prefix: Array(prefix.utf8)),
            ]
            let hash: UInt64 = ByteHash.of(parts.joined(separator: "\u{0}"))
            let ordinal: Int = seen[hash, default: 0]
            seen[hash] = ordinal + 1
            let digits: String = Hexadecimal.text(ordinal == 0 ? hash : ByteHash.of("\(hash) \(ordinal)"))
            findings[index].fingerprint = String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }
    }

    /// Evidence without white space, the target's location, and line numbers such as `a.py:12` or `lines 3-9`.
    private static func stable(_ evidence: String, prefix: [UInt8]) -> String {
        let bytes: [UInt8] = Array(evidence.utf8)
        var kept: [UInt8] = []
        var position: Int = 0
        while position < bytes.count {
            let byte: UInt8 = bytes[position]
            let startsWord: Bool = position == 0 || bytes[position - 1] == Ascii.space
            if startsWord, !prefix.isEmpty, bytes[position...].starts(with: prefix), isPlace(bytes[position...]) {
                position += prefix.count
            } else if Ascii.isDigit(byte), precedesLineNumber(bytes[..<position]) {
                while position < bytes.count, Ascii.isDigit(bytes[position]) || bytes[position] == UInt8(ascii: "-") {
                    position += 1
                }
            } else {
                if !Ascii.isSpace(byte) { kept.append(byte) }
                position += 1
            }
        }
        return String(decoding: kept, as: UTF8.self)
    }

    /// Whether the first word has the form `path:12`. Other paths are quoted source text, which is the same everywhere.
    private static func isPlace(_ text: ArraySlice<UInt8>) -> Bool {
        let word: ArraySlice<UInt8> = text.prefix { $0 != Ascii.space }
        return zip(word, word.dropFirst()).contains { $0 == UInt8(ascii: ":") && Ascii.isDigit($1) }
    }

    private static func precedesLineNumber(_ text: ArraySlice<UInt8>) -> Bool {
        if text.suffix(5).elementsEqual("line ".utf8) || text.suffix(6).elementsEqual("lines ".utf8) { return true }
        return text.last == UInt8(ascii: ":") && text.dropLast().last.map(Ascii.isLetter) == true
            && text.suffix(12).contains(UInt8(ascii: "."))
    }
}

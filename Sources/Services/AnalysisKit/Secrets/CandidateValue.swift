/// Distinguishes a credential with punctuation from the templates, patterns and code that use the same characters.
struct CandidateValue {
    private let bytes: [UInt8]

    init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    /// Long and mixed like the output of a key generator, in which `$(` or `%s` can occur by chance.
    var isRandom: Bool {
        let distinct = Set(bytes)
        guard distinct.count >= 14, distinct.count(where: { "!@#^&*+=~?;|".utf8.contains($0) }) >= 2,
            bytes.allSatisfy({ $0 < 128 }), !hasCharacterRange, !contains("://"),
            !(bytes.starts(with: "${".utf8) && bytes.last == Ascii.closeBrace)
        else { return false }
        let classes = bytes.map(CharacterClass.init)
        let changes = zip(classes, classes.dropFirst()).count { $0 != $1 }
        return changes >= min(20, bytes.count * 55 / 100)
    }

    /// A variable, a format string, a regular expression or a password hash.
    var isTemplate: Bool {
        if hasCharacterRange || Self.templateMarks.contains(where: contains) { return true }
        if let first = bytes.first, "$%".utf8.contains(first), consists(of: "$%.:/-=,+[]", bytes[...]) { return true }
        return bytes.indices.contains(where: startsSlot)
    }

    /// For a value without quotes: a call, a subscript, a last argument or a YAML anchor.
    var isCode: Bool {
        if let first = bytes.first, "&*(".utf8.contains(first), consists(of: "-.()", bytes.dropFirst()) { return true }
        let name = bytes.prefix { Ascii.isName($0) || ".:?".utf8.contains($0) }
        let rest = bytes[name.endIndex...]
        guard let first = rest.first, let last = rest.last else { return false }
        if rest.allSatisfy({ ")]}>".utf8.contains($0) }) { return true }
        return "([{<".utf8.contains(first)
            && ("()[]{}>?".utf8.contains(last) || name.contains(UInt8(ascii: ".")) || contains(").") || contains("]."))
    }

    /// Letters and digits alternate, unlike in a list of names.
    var mixesDigits: Bool {
        zip(bytes, bytes.dropFirst()).count { first, second in
            Ascii.isDigit(first) && Ascii.isLetter(second) || Ascii.isLetter(first) && Ascii.isDigit(second)
        } >= 3
    }

    private enum CharacterClass {
        case lowercase, uppercase, digit, punctuation

        init(_ byte: UInt8) {
            if Ascii.isLetter(byte) {
                self = Ascii.lowercased(byte) == byte ? .lowercase : .uppercase
            } else {
                self = Ascii.isDigit(byte) ? .digit : .punctuation
            }
        }
    }

    private static let templateMarks = [
        "${", "$(", "#{", "{$", "{{", "{%", "<%", "<?", "%(", "\\(", "->", "(?", "\\d", "\\w", "\\s", "\\u", ":\\",
        "pbkdf2",
    ]

    private var hasCharacterRange: Bool {
        contains("[") && ["a-z", "A-Z", "0-9", "[\\w", "[^\\"].contains(where: contains)
    }

    private func contains(_ text: String) -> Bool { ByteSearch.contains(text, in: bytes) }

    /// Whether a part has only the characters of names and this punctuation.
    private func consists(of punctuation: String, _ part: ArraySlice<UInt8>) -> Bool {
        part.allSatisfy { Ascii.isName($0) || punctuation.utf8.contains($0) }
    }

    /// `{name}`, `<name>`, `-$name` or `%s`.
    private func startsSlot(_ index: Int) -> Bool {
        let rest = bytes[(index + 1)...]
        let name = rest.prefix(while: Ascii.isName)
        let followsSeparator = index == 0 || "-_.:/=".utf8.contains(bytes[index - 1])
        switch bytes[index] {
        case Ascii.openBrace, UInt8(ascii: "<"):
            let content = rest.prefix { !"}>".utf8.contains($0) }
            let isWord = followsSeparator || content.count >= 4 || !content.contains(where: Ascii.isDigit)
            return content.count < rest.count && isWord && consists(of: ".,:-/[]()'\"", content)
        case Ascii.dollar:
            return followsSeparator && name.count >= 2 && consists(of: "$-.:/", rest)
        case UInt8(ascii: "%"):
            let conversion = name.drop(while: Ascii.isDigit).prefix { $0 != UInt8(ascii: "_") }
            return conversion.count == 1 && conversion.allSatisfy { "sdv".utf8.contains($0) }
        default:
            return false
        }
    }
}

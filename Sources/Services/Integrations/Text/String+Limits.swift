import TextEncoding

extension String {
    /// At most so many UTF-16 units, as platforms count characters. A shortened text ends in an ellipsis.
    func limited(to units: Int) -> String {
        guard utf16.count > units else { return self }
        return (RichText.pieces(of: cut(toBytes: units * 4), atMost: units - 1).first ?? "") + "…"
    }

    /// One line without control characters or repeated spaces, for a title.
    func line(limitedTo units: Int) -> String {
        let words = unicodeScalars.split { $0.value < 32 || $0.properties.isWhitespace }
        return words.map { String($0) }.joined(separator: " ").limited(to: units)
    }

    /// Whether the text is not empty and has only ASCII letters, digits and these signs.
    func isWord(allowing signs: String = "") -> Bool {
        !isEmpty && unicodeScalars.allSatisfy { $0.isAlphanumeric || signs.unicodeScalars.contains($0) }
    }

    func isHexadecimal(digits: Int...) -> Bool {
        digits.contains(utf8.count) && utf8.allSatisfy { $0.hexadecimalValue != nil }
    }
}

extension Unicode.Scalar {
    /// An ASCII letter or digit.
    var isAlphanumeric: Bool { isASCII && (properties.isAlphabetic || ("0"..."9").contains(self)) }
}

import TextEncoding

extension StringProtocol {
    /// The text between quotes, or nil where it is not quoted.
    public var unquoted: String? {
        let text = trimmed
        guard text.count >= 2, let first = text.first, first == "\"" || first == "'", text.last == first else {
            return nil
        }
        return String(text.dropFirst().dropLast())
    }

    /// The two parts around the first occurrence of a character, or nil.
    public func halves(at separator: Character) -> (String, String)? {
        guard let position = firstIndex(of: separator) else { return nil }
        return (String(self[..<position]), String(self[index(after: position)...]))
    }
}

/// A text that an error message must contain, in upper or lower case.
///
/// The cases of each character are listed here and not left to PostgreSQL, whose case folding depends on the locale of
/// the database. A task must not appear or vanish when it moves there from the live state.
public struct ErrorSearch: Sendable, Equatable {
    public static let maximumBytes = 256

    /// For each character of the text, the characters that match it.
    private let choices: [[Unicode.Scalar]]

    /// Nil if the text is empty or has more than `maximumBytes`.
    public init?(_ text: String) {
        guard !text.isEmpty, text.utf8.count <= Self.maximumBytes else { return nil }
        choices = text.storable.unicodeScalars.map { Self.cases(of: $0) }
    }

    func matches(_ message: String) -> Bool {
        let scalars = Array(message.storable.unicodeScalars)
        guard scalars.count >= choices.count else { return false }
        return (0...scalars.count - choices.count).contains { start in
            choices.indices.allSatisfy { choices[$0].contains(scalars[start + $0]) }
        }
    }

    /// The same condition as one of PostgreSQL's regular expressions. It uses alternatives instead of bracket
    /// expressions, because a database in SQL_ASCII takes each byte for a character.
    var regularExpression: String {
        choices.map { scalars -> String in
            let alternatives = scalars.map { Self.escaped($0) }.joined(separator: "|")
            return "(?:\(alternatives))"
        }.joined()
    }

    private static func cases(of scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        var cases = [scalar]
        for mapping in [scalar.properties.lowercaseMapping, scalar.properties.uppercaseMapping] {
            let mapped = Array(mapping.unicodeScalars)
            if mapped.count == 1, !cases.contains(mapped[0]) { cases.append(mapped[0]) }
        }
        return cases
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        let character = Character(scalar)
        let isLiteral = !scalar.isASCII || character.isLetter || character.isNumber
        return isLiteral ? String(character) : "\\" + String(character)
    }
}

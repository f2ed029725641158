/// Converts between an audit record as it was hashed and its line in an export. They differ only in U+2028 and U+2029,
/// at which some readers of JSON Lines would split the record.
enum ExportedAuditLine {
    private static let escapes: [(separator: Unicode.Scalar, text: String)] = [
        ("\u{2028}", "\\u2028"), ("\u{2029}", "\\u2029"),
    ]

    static func exported(_ hashed: String) -> String {
        var line = ""
        for scalar in hashed.unicodeScalars {
            line += escapes.first { $0.separator == scalar }?.text ?? String(scalar)
        }
        return line
    }

    static func hashed(_ exported: String) -> String {
        var line = String.UnicodeScalarView()
        var rest = exported.unicodeScalars[...]
        while let first = rest.first {
            if first == "\\", let escape = escapes.first(where: { rest.starts(with: $0.text.unicodeScalars) }) {
                line.append(escape.separator)
                rest = rest.dropFirst(escape.text.count)
                continue
            }
            // The character after a backslash starts no escape, even if it is a backslash.
            let count = first == "\\" ? 2 : 1
            line.append(contentsOf: rest.prefix(count))
            rest = rest.dropFirst(count)
        }
        return String(line)
    }
}

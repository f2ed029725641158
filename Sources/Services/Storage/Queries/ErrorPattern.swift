/// Reduces an error message to the part that failures with the same cause share.
///
/// The pattern is the message's first line, with `#` for every word that contains a digit. A word is a run of ASCII
/// letters, digits, `_` and `-`. Such words that are joined by `.`, `,` or `:` share one `#`, so that `2`, `1.5` and
/// `10.0.0.1:80` look alike. `text(of:)` and `sql(of:)` must give the same bytes.
enum ErrorPattern {
    private static let mask = UInt8(ascii: "#")
    private static let joiners = Array(".,:".utf8)

    static func text(of message: String) -> String {
        let line = Array(message.storable.utf8.prefix { $0 != UInt8(ascii: "\n") })
        var pattern: [UInt8] = []
        var position = 0
        var endOfMaskedWord: Int?
        while position < line.count {
            let word = line[position...].prefix(while: isInWord)
            guard !word.isEmpty else {
                pattern.append(line[position])
                position += 1
                continue
            }
            if word.contains(where: isDigit) {
                if endOfMaskedWord == position - 1, joiners.contains(line[position - 1]) {
                    pattern.removeLast()
                } else {
                    pattern.append(mask)
                }
                endOfMaskedWord = word.endIndex
            } else {
                pattern.append(contentsOf: word)
            }
            position = word.endIndex
        }
        return String(decoding: pattern, as: UTF8.self)
    }

    /// - Parameter message: an SQL expression of type text that is never null.
    static func sql(of message: String) -> String {
        let word = "[A-Za-z0-9_-]*[0-9][A-Za-z0-9_-]*"
        return "regexp_replace(split_part(\(message), chr(10), 1), '\(word)(?:[.,:]\(word))*', '#', 'g')"
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9")
    }

    private static func isInWord(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
        case UInt8(ascii: "_"), UInt8(ascii: "-"): true
        default: isDigit(byte)
        }
    }
}

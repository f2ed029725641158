import TextEncoding

/// A report for a person at a terminal: Markdown without what `SafeMarkdown` puts in to keep viewers from harm.
///
/// The text may hold whatever sources hold, control characters of a model's answer included: whoever prints it makes it harmless.
public enum PlainReport {
    private static let escaped: Set<Unicode.Scalar> = ["\\", "`", "*", "[", "]", "|", "~"]
    private static let entities: [(name: String, sign: Unicode.Scalar)] = [("lt;", "<"), ("gt;", ">"), ("amp;", "&")]

    /// Code has no escapes, and stays as it is.
    public static func text(_ markdown: String) -> String {
        // The marks that have opened a block of code.
        var fence: String?
        let lines = markdown.split(separator: "\n", omittingEmptySubsequences: false).map { line -> String in
            if let opened = fence {
                let marks = line.trimmed
                if marks.hasPrefix(opened), marks.allSatisfy({ $0 == opened.first }) { fence = nil }
                return String(line)
            }
            fence = openingFence(line.trimmed)
            return fence == nil ? plain(line.unicodeScalars) : String(line)
        }
        return lines.joined(separator: "\n")
    }

    private static func openingFence(_ line: String) -> String? {
        guard let mark = line.first, mark == "`" || mark == "~" else { return nil }
        let marks = line.prefix { $0 == mark }
        // With marks behind it as well it is code within a line.
        guard marks.count >= 3, mark == "~" || !line.dropFirst(marks.count).contains(mark) else { return nil }
        return String(marks)
    }

    private static func plain(_ line: Substring.UnicodeScalarView) -> String {
        var text = String.UnicodeScalarView()
        var rest = line
        while let sign = rest.first {
            if sign == "`" {
                let end = endOfCode(rest)
                text.append(contentsOf: rest[..<end])
                rest = rest[end...]
                continue
            }
            rest = rest.dropFirst()
            if sign == "\\" {
                // The last sign of a line only says that the line ends here.
                guard let next = rest.first else { break }
                text.append(escaped.contains(next) ? next : sign)
                if escaped.contains(next) { rest = rest.dropFirst() }
            } else if sign == "&", let entity = entities.first(where: { rest.starts(with: $0.name.unicodeScalars) }) {
                text.append(entity.sign)
                rest = rest.dropFirst(entity.name.unicodeScalars.count)
            } else {
                text.append(sign)
            }
        }
        return String(text)
    }

    /// The place behind the marks that close those with which `text` begins, or behind these where nothing closes them.
    private static func endOfCode(_ text: Substring.UnicodeScalarView) -> String.Index {
        let opening = text.firstIndex { $0 != "`" } ?? text.endIndex
        let marks = text[..<opening].count
        var position = opening
        while let start = text[position...].firstIndex(of: "`") {
            let end = text[start...].firstIndex { $0 != "`" } ?? text.endIndex
            if text[start..<end].count == marks { return end }
            position = end
        }
        return opening
    }
}

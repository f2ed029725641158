/// Text from outside, made harmless inside Markdown.
public enum SafeMarkdown {
    /// Plain text on one line: signs with a meaning in Markdown or HTML lose it.
    public static func text(_ text: String) -> String {
        if text.utf8.allSatisfy(isPlain) { return text }
        var safe = ""
        safe.reserveCapacity(text.utf8.count)
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\n", "\r", "\t", "\u{2028}", "\u{2029}": safe += " "
            case "<": safe += "&lt;"
            case ">": safe += "&gt;"
            case "&": safe += "&amp;"
            case "\\", "`", "*", "[", "]", "|", "~": safe += "\\\(scalar)"
            default: if !isControl(scalar) { safe.unicodeScalars.append(scalar) }
            }
        }
        return safe
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "<", ">", "&", "\\", "`", "*", "[", "]", "|", "~": false
        default: (32..<127).contains(byte)
        }
    }

    /// Text in code marks, on one line, also where it contains code marks itself.
    public static func code(_ text: String) -> String {
        if !text.isEmpty, text.utf8.allSatisfy({ (32..<127).contains($0) && $0 != UInt8(ascii: "`") }) {
            var marked = "`"
            marked.reserveCapacity(text.utf8.count + 2)
            marked += text
            marked += "`"
            return marked
        }
        var inner = ""
        var run = 0
        var longest = 0
        for scalar in text.unicodeScalars where !isControl(scalar) || scalar == "\t" {
            run = scalar == "`" ? run + 1 : 0
            longest = max(longest, run)
            inner.unicodeScalars.append(scalar == "\t" ? " " : scalar)
        }
        let fence = String(repeating: "`", count: longest + 1)
        let pad = inner.hasPrefix("`") || inner.hasSuffix("`") ? " " : ""
        return inner.isEmpty ? "``` ```" : fence + pad + inner + pad + fence
    }

    /// See `ModelMarkdown`.
    static func sanitised(_ markdown: String, isComplete: Bool = true) -> String {
        let lines = markdown.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return ModelMarkdown.harmless(lines.map { String($0).printable }, isComplete: isComplete)
    }

    /// Control characters, and those that turn the direction of writing around.
    fileprivate static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<32, 127..<160, 0x200E...0x200F, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }
}

extension String {
    /// Without control characters, but for tabs and the ends of lines.
    var printable: String {
        func isKept(_ scalar: Unicode.Scalar) -> Bool {
            !SafeMarkdown.isControl(scalar) || scalar == "\n" || scalar == "\t"
        }
        guard !unicodeScalars.allSatisfy(isKept) else { return self }
        return String(String.UnicodeScalarView(unicodeScalars.filter(isKept)))
    }
}

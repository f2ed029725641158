import TextEncoding

/// Makes untrusted text safe for the Markdown parameters of actions.
public enum MarkdownText {
    /// Literal text for insertion anywhere in a CommonMark template. It cannot format, link or mention.
    public static func escaped(_ text: String) -> String {
        let scalars = Array(InertText.withoutReferences(text).unicodeScalars.filter { $0 != "\r" })
        let firstNonDigit = scalars.firstIndex { !("0"..."9").contains($0) }
        var result = ""
        for (index, scalar) in scalars.enumerated() {
            let isEdge = index == 0 || index == scalars.count - 1
            let isInWord = !isEdge && scalars[index - 1].isAlphanumeric && scalars[index + 1].isAlphanumeric
            switch scalar {
            // A backslash would not keep a backtick from ending a code span of the template.
            case "`", "\u{0}"..."\u{1F}": result += "&#\(scalar.value);"
            case " " where isEdge: result += "&#32;"
            // Strikethrough and task marks are recognized after escapes have been resolved.
            case "~": result += "\\~\(InertText.separator)"
            case "[" where index == 0: result += "\\[\(InertText.separator)"
            case "\\", "*", "[", "]", "<", ">", "&", "|", "#", "$", "(", ")", "\"": result += "\\\(scalar)"
            case "_" where !isInWord, "!" where isEdge: result += "\\\(scalar)"
            case "-" where index == 0, "+" where index == 0, "=" where index == 0, ":" where index == 0,
                "." where index == firstNonDigit:
                result += "\\\(scalar)"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    /// An untrusted report. Formatting stays; links, images, HTML, URLs and mentions become inert text.
    /// The result must start a block of its own in a template, or its code blocks would not be code.
    public static func withoutLinks(_ markdown: String) -> String {
        MarkdownSanitizer(keepsLinks: false).sanitized(markdown)
    }

    /// A Markdown parameter as GitHub gets it: with its web links, without HTML and mentions.
    static func github(_ markdown: String, limitBytes: Int) -> String {
        let final = MarkdownSanitizer(keepsLinks: true, lineBreak: "<br>\(InertText.separator)")
        let whole = final.sanitized(markdown)
        guard whole.utf8.count > limitBytes else { return whole }
        let normalized = MarkdownSanitizer(keepsLinks: true).sanitized(markdown)
        var budget = limitBytes - 64
        while true {
            // A cut inside a line can open a code span, whose content must not become a link.
            var head = normalized.cut(toBytes: max(0, budget))
            if let end = head.utf8.lastIndex(of: 10), head.utf8[..<end].count > budget / 2 {
                head = String(decoding: head.utf8[..<end], as: UTF8.self)
            } else {
                head = withoutLinks(head)
            }
            let text = final.sanitized(head) + "\n\n" + RichText.shortenedNotice
            if text.utf8.count <= limitBytes || budget <= 0 { return text }
            budget = budget * 3 / 4
        }
    }
}

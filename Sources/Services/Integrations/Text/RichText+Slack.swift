import TextEncoding

extension RichText {
    /// Slack's own notation, `mrkdwn`: one star for bold, links as `<address|words>`.
    public init(slack text: String) {
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        var found: [Block] = []
        var paragraph: [Run] = []
        var code: [String]?
        func endParagraph() {
            if paragraph.contains(where: { !$0.text.trimmed.isEmpty }) {
                found.append(Block(kind: .paragraph, runs: paragraph))
            }
            paragraph = []
        }
        for line in lines {
            if let lines = code {
                // The marks may stand behind the last line of code.
                guard line.contains("```") else {
                    code = lines + [SlackInline.plain(line)]
                    continue
                }
                let last = SlackInline.plain(line.replacing("```", with: ""))
                let text = (lines + (last.isEmpty ? [] : [last])).joined(separator: "\n")
                found.append(Block(kind: .code(language: ""), runs: [Run(text: text)]))
                code = nil
            } else if line.hasPrefix("```") {
                endParagraph()
                let rest = line.dropFirst(3)
                if let end = rest.firstRange(of: "```") {
                    found.append(
                        Block(kind: .code(language: ""), runs: [Run(text: SlackInline.plain(rest[..<end.lowerBound]))]))
                } else {
                    code = rest.isEmpty ? [] : [SlackInline.plain(rest)]
                }
            } else if let (kind, words) = Self.item(line) {
                endParagraph()
                found.append(Block(kind: kind, runs: SlackInline.runs(words)))
            } else if line.trimmed.isEmpty {
                endParagraph()
            } else {
                if !paragraph.isEmpty { paragraph.append(Run(text: "\n")) }
                paragraph += SlackInline.runs(line)
            }
        }
        if let code { found.append(Block(kind: .code(language: ""), runs: [Run(text: code.joined(separator: "\n"))])) }
        endParagraph()
        blocks = found
    }

    private static func item(_ line: Substring) -> (Kind, Substring)? {
        let marks: [(String, Kind)] = [("• ", .bullet), ("- ", .bullet), ("&gt; ", .quote), ("> ", .quote)]
        for (mark, kind) in marks where line.hasPrefix(mark) { return (kind, line.dropFirst(mark.count)) }
        return nil
    }

    public var slack: String { slackParts.joined() }

    var slackParts: [String] {
        parts { block, number in
            let indent = String(repeating: "    ", count: block.depth)
            let words = block.runs.map(Self.slack).joined()
            return switch block.kind {
            case .paragraph: words
            case .heading: Self.marked(Self.slackLiteral(block.text), ["*"])
            case .quote:
                words.split(separator: "\n", omittingEmptySubsequences: false).map { "> \($0)" }
                    .joined(separator: "\n")
            case .bullet: "\(indent)• \(words)"
            case .number: "\(indent)\(number). \(words)"
            case .task(let isDone): "\(indent)\(isDone ? "☑" : "☐") \(words)"
            case .code: "```\n\(Self.slackLiteral(block.text, isCode: true))\n```"
            case .line: "———"
            }
        }
    }

    static func slack(_ run: Run) -> String {
        let style = run.style
        var marks: [String] = []
        if style.isBold { marks.append("*") }
        if style.isItalic { marks.append("_") }
        if style.isStruck { marks.append("~") }
        if style.isCode { marks.append("`") }
        var text = slackLiteral(run.text, isCode: style.isCode)
        // Slack knows no relative links.
        if let link = style.link, isWebAddress(link) {
            text = "<\(slackPlain(link).replacing("|", with: "%7C"))|\(text)>"
        }
        return marked(text, marks)
    }

    /// The three signs that Slack reserves.
    public static func slackPlain(_ text: String) -> String {
        // By scalar: a combining mark after a sign must not hide it.
        var safe = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": safe += "&amp;"
            case "<": safe += "&lt;"
            case ">": safe += "&gt;"
            default: safe.unicodeScalars.append(scalar)
            }
        }
        return safe
    }

    /// `mrkdwn` cannot escape its formatting marks, so similar characters replace those that could take effect.
    private static func slackLiteral(_ text: String, isCode: Bool = false) -> String {
        let substitutes: [Unicode.Scalar: Unicode.Scalar] = ["*": "∗", "_": "ˍ", "~": "∼"]
        let scalars = Array(text.unicodeScalars)
        var safe = ""
        for (index, scalar) in scalars.enumerated() {
            guard let substitute = substitutes[scalar], !isCode else {
                safe.unicodeScalars.append(scalar == "`" ? "ˋ" : scalar)
                continue
            }
            let neighbors = [index - 1, index + 1].filter(scalars.indices.contains).map { scalars[$0] }
            let isInert = neighbors.count == 2 && (neighbors == [" ", " "] || neighbors.allSatisfy(\.isAlphanumeric))
            safe.unicodeScalars.append(isInert ? scalar : substitute)
        }
        return slackPlain(safe)
    }
}

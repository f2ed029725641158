import CCmark

extension RichText {
    /// Blocks for as long as the text is large: for tool threads.
    /// - Parameter text: at most `Limits.markdownBytes`, for the parser cannot be interrupted.
    public init(markdown text: String) {
        let bytes = Array(text.utf8)
        guard !bytes.isEmpty else { return }
        let root = bytes.withUnsafeBufferPointer { buffer in
            buffer.withMemoryRebound(to: CChar.self) {
                cmark_parse_document($0.baseAddress, $0.count, CMARK_OPT_DEFAULT)
            }
        }
        guard let root, let walk = cmark_iter_new(root) else { return }
        defer {
            cmark_iter_free(walk)
            cmark_node_free(root)
        }
        var reader = MarkdownBlocks()
        while true {
            let event = cmark_iter_next(walk)
            guard event != CMARK_EVENT_DONE, let node = cmark_iter_get_node(walk) else { break }
            reader.take(node, isEntered: event == CMARK_EVENT_ENTER)
        }
        blocks = reader.blocks
    }

    /// As GitHub reads it.
    public var markdown: String {
        written { block, number in
            let indent = String(repeating: "    ", count: block.depth)
            let words = block.runs.map(Self.markdown).joined()
            return switch block.kind {
            case .paragraph: words
            case .heading(let level): String(repeating: "#", count: level) + " " + words
            case .quote:
                words.split(separator: "\n", omittingEmptySubsequences: false).map { "> \($0)" }
                    .joined(separator: "\n")
            case .bullet: "\(indent)- \(words)"
            case .number: "\(indent)\(number). \(words)"
            case .task(let isDone): "\(indent)- [\(isDone ? "x" : " ")] \(words)"
            case .code(let language): "```\(language)\n\(block.text)\n```"
            case .line: "---"
            }
        }
    }

    private static func markdown(_ run: Run) -> String {
        let style = run.style
        var text = style.isCode ? marked(run.text, ["`"]) : escaped(run.text)
        var marks: [String] = []
        if style.isBold { marks.append("**") }
        if style.isItalic { marks.append("_") }
        if style.isStruck { marks.append("~~") }
        text = marked(text, marks)
        return style.link.map { $0 == run.text ? "<\($0)>" : "[\(text)](\($0))" } ?? text
    }

    /// Signs that would begin a form; an underscore inside a word does not.
    private static func escaped(_ text: String) -> String {
        var safe = ""
        var last: Character = " "
        for character in text {
            let isMark = "\\`*[<".contains(character) || (character == "_" && !last.isLetter && !last.isNumber)
            if isMark { safe.append("\\") }
            safe.append(character)
            last = character
        }
        return safe
    }
}

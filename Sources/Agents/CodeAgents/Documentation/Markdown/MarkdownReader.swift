import CCmark

/// Takes what is needed from the nodes of a parsed document, in their order.
struct MarkdownReader {
    private let lines: [Substring]
    private(set) var document = MarkdownDocument()
    private var heading: MarkdownDocument.Heading?
    /// The paragraph that has shown no words so far.
    private var paragraph: Int?
    private var images = 0
    private var links = 0
    private var anchors = MarkdownAnchor.Names()

    init(bytes: [UInt8]) {
        lines = String(decoding: bytes, as: UTF8.self).split(omittingEmptySubsequences: false) {
            $0 == "\n" || $0 == "\r\n" || $0 == "\r"
        }
    }

    mutating func take(_ node: OpaquePointer, isEntered: Bool) {
        let line = max(1, Int(cmark_node_get_start_line(node)))
        switch cmark_node_get_type(node) {
        case CMARK_NODE_HEADING:
            if isEntered {
                heading = MarkdownDocument.Heading(level: Int(cmark_node_get_heading_level(node)), text: "", line: line)
            } else if let done = heading {
                document.headings.append(done)
                document.anchors.formUnion(anchors.take(heading: done.text))
                heading = nil
            }
        case CMARK_NODE_PARAGRAPH: paragraph = isEntered ? line : nil
        case CMARK_NODE_LINK, CMARK_NODE_IMAGE:
            let isImage = cmark_node_get_type(node) == CMARK_NODE_IMAGE
            if isImage { images += isEntered ? 1 : -1 } else { links += isEntered ? 1 : -1 }
            if isEntered { addLink(Self.text(cmark_node_get_url(node)), line: line) }
        case CMARK_NODE_TEXT, CMARK_NODE_CODE:
            // The words for an image are no part of its heading's name, and a row of badges says nothing.
            guard images == 0 else { return }
            let text = Self.text(cmark_node_get_literal(node))
            heading?.text += text
            if links == 0, let start = paragraph, text.contains(where: \.isLetter) {
                document.paragraphs.append(start)
                paragraph = nil
            }
        case CMARK_NODE_SOFTBREAK, CMARK_NODE_LINEBREAK: heading?.text += " "
        case CMARK_NODE_CODE_BLOCK: addCodeBlock(node, line: line)
        case CMARK_NODE_HTML_BLOCK, CMARK_NODE_HTML_INLINE: addHTML(Self.text(cmark_node_get_literal(node)), line: line)
        default: break
        }
    }

    private static func text(_ characters: UnsafePointer<CChar>?) -> String {
        characters.map { String(cString: $0) } ?? ""
    }

    private mutating func addLink(_ destination: String, line: Int) {
        document.links.append(MarkdownDocument.Link(destination: destination, line: line))
    }

    private mutating func addCodeBlock(_ node: OpaquePointer, line: Int) {
        let code = Self.text(cmark_node_get_literal(node))
        let information = Self.text(cmark_node_get_fence_info(node))
        // The parser does not say whether there is a fence: the text at its column does.
        let opening = lineText(line).dropFirst(max(0, Int(cmark_node_get_start_column(node)) - 1))
        let fence = opening.prefix { $0 == "`" || $0 == "~" }
        // An indented block keeps such a line as its content, as in the tabs and notes of MkDocs.
        let isFenced = fence.count >= 3 && !(information.isEmpty && code.prefix { $0 != "\n" }.hasSuffix(opening))
        let last = Int(cmark_node_get_end_line(node))
        let closing = lineText(last).drop { $0 == " " || $0 == ">" || $0 == "\t" }
        let isEnded = last > line && closing.hasPrefix(fence) && closing.allSatisfy { $0 == fence.first || $0 == " " }
        // A fence with a language can only open: the one before was never closed.
        let isSwallowing = code.split(separator: "\n").contains { inner in
            let content = inner.drop { $0 == " " }
            return content.hasPrefix(fence) && content.dropFirst(fence.count).first?.isLetter == true
        }
        // The end of a block quote closes the fences in it.
        let isQuoted = lineText(line).hasPrefix(">")
        document.codeBlocks.append(
            MarkdownDocument.CodeBlock(
                language: information.split(whereSeparator: { " ,{\t:".contains($0) }).first.map { $0.lowercased() }
                    ?? "",
                code: code, line: line, isFenced: isFenced,
                isClosed: !isFenced || isQuoted || (isEnded && !isSwallowing)))
    }

    private func lineText(_ line: Int) -> Substring { line >= 1 && line <= lines.count ? lines[line - 1] : "" }

    /// Links, images and names in tags.
    private mutating func addHTML(_ html: String, line: Int) {
        guard !html.hasPrefix("<!--") else { return }
        if Self.text(outsideTagsOf: html).split(whereSeparator: \.isWhitespace).count > 3 {
            document.paragraphs.append(line)
        }
        for (place, text) in html.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            if let heading = text.firstRange(of: "<h"), text[heading.upperBound...].first?.isNumber == true {
                document.anchors.insert(MarkdownAnchor.key(Self.text(outsideTagsOf: String(text))))
            }
            for attribute in ["href=", "src=", "id=", "name="] {
                for value in Self.values(of: attribute, in: text) {
                    if attribute == "href=" || attribute == "src=" {
                        addLink(value, line: line + place)
                    } else {
                        document.anchors.insert(value.lowercased())
                    }
                }
            }
        }
    }

    private static func text(outsideTagsOf html: String) -> String {
        var isInTag = false
        let text = html.map { character -> Character in
            if character == "<" { isInTag = true }
            defer { if character == ">" { isInTag = false } }
            return isInTag ? " " : character
        }
        return String(text)
    }

    /// The quoted values of an attribute.
    private static func values(of attribute: String, in text: Substring) -> [String] {
        text.split(separator: attribute, omittingEmptySubsequences: false).dropFirst().compactMap { rest in
            guard let quote = rest.first, quote == "\"" || quote == "'" else {
                return attribute == "id=" || attribute == "name=" ? String(rest.prefix { !" >".contains($0) }) : nil
            }
            let value = rest.dropFirst()
            return value.firstIndex(of: quote).map { String(value[..<$0]) }
        }
    }
}

import CCmark
import TextEncoding

/// Takes the blocks from the nodes of a parsed document, in their order.
struct MarkdownBlocks {
    private(set) var blocks: [RichText.Block] = []
    private var block: RichText.Block?
    private var style = RichText.Style()
    /// The kinds of the lists around.
    private var lists: [RichText.Kind] = []
    private var isItemStart = false
    private var quotes = 0

    /// Deeper ones lie on this level.
    private static let depth = 5

    mutating func take(_ node: OpaquePointer, isEntered: Bool) {
        switch cmark_node_get_type(node) {
        case CMARK_NODE_LIST:
            if isEntered {
                lists.append(cmark_node_get_list_type(node) == CMARK_ORDERED_LIST ? .number : .bullet)
            } else {
                lists.removeLast()
            }
        case CMARK_NODE_ITEM: isItemStart = isEntered
        case CMARK_NODE_BLOCK_QUOTE: quotes += isEntered ? 1 : -1
        case CMARK_NODE_HEADING:
            if isEntered { begin(.heading(Int(cmark_node_get_heading_level(node)))) } else { end() }
        case CMARK_NODE_PARAGRAPH: if isEntered { beginParagraph() } else { end() }
        case CMARK_NODE_CODE_BLOCK:
            var code = Self.text(cmark_node_get_literal(node))
            if code.hasSuffix("\n") { code.removeLast() }
            let language = Self.text(cmark_node_get_fence_info(node)).prefix { $0.isLetter || $0.isNumber || $0 == "+" }
            blocks.append(RichText.Block(kind: .code(language: language.lowercased()), runs: [.init(text: code)]))
        case CMARK_NODE_THEMATIC_BREAK: blocks.append(RichText.Block(kind: .line, runs: []))
        case CMARK_NODE_HTML_BLOCK:
            // Templates for issues are full of comments to their authors.
            let html = Self.text(cmark_node_get_literal(node)).trimmed
            if !html.hasPrefix("<!--") { blocks.append(RichText.Block(kind: .paragraph, runs: [.init(text: html)])) }
        case CMARK_NODE_TEXT: add(Self.text(cmark_node_get_literal(node)))
        case CMARK_NODE_SOFTBREAK, CMARK_NODE_LINEBREAK: add("\n")
        case CMARK_NODE_CODE:
            style.isCode = true
            add(Self.text(cmark_node_get_literal(node)))
            style.isCode = false
        case CMARK_NODE_STRONG: style.isBold = isEntered
        case CMARK_NODE_EMPH: style.isItalic = isEntered
        case CMARK_NODE_LINK, CMARK_NODE_IMAGE: style.link = isEntered ? Self.text(cmark_node_get_url(node)) : nil
        default: break
        }
    }

    private static func text(_ characters: UnsafePointer<CChar>?) -> String {
        characters.map { String(cString: $0) } ?? ""
    }

    private mutating func beginParagraph() {
        // A second paragraph of an item is text below it.
        if isItemStart, let list = lists.last {
            begin(list)
            block?.depth = min(lists.count - 1, Self.depth)
            isItemStart = false
        } else {
            begin(quotes > 0 ? .quote : .paragraph)
        }
    }

    private mutating func begin(_ kind: RichText.Kind) { block = RichText.Block(kind: kind, runs: []) }

    private mutating func add(_ text: String) {
        // Taken, not copied: a copy for each piece of text would take quadratic time.
        guard !text.isEmpty, var open = block.take() else { return }
        if open.runs.last?.style == style {
            open.runs[open.runs.count - 1].text += text
        } else {
            open.runs.append(RichText.Run(text: text, style: style))
        }
        block = open
    }

    private mutating func end() {
        guard var done = block, !done.runs.isEmpty else { return }
        // What GitHub adds to CommonMark: tasks, and text that is struck out.
        for (mark, isDone) in [("[ ] ", false), ("[x] ", true), ("[X] ", true)]
        where done.isItem && done.runs[0].text.hasPrefix(mark) {
            done.kind = .task(isDone: isDone)
            done.runs[0].text.removeFirst(mark.count)
            break
        }
        done.runs = done.runs.flatMap(Self.withStruckParts)
        blocks.append(done)
        block = nil
    }

    private static func withStruckParts(_ run: RichText.Run) -> [RichText.Run] {
        guard !run.style.isCode, run.text.contains("~~") else { return [run] }
        let parts = run.text.split(separator: "~~", omittingEmptySubsequences: false)
        // An even number of parts has a mark without its other half.
        guard !parts.count.isMultiple(of: 2) else { return [run] }
        return parts.enumerated().filter { !$0.element.isEmpty }.map { place, part in
            var piece = RichText.Run(text: String(part), style: run.style)
            piece.style.isStruck = !place.isMultiple(of: 2)
            return piece
        }
    }
}

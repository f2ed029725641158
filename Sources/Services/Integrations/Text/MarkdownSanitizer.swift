import CCmark
import Glibc
import TextEncoding

/// Parses CommonMark, turns what is not allowed into text, and writes CommonMark again.
struct MarkdownSanitizer {
    /// Whether web links, images, bare URLs and issue references stay. HTML and mentions never do.
    var keepsLinks: Bool
    /// What a line break inside literal text is written as.
    var lineBreak: String = "&#10;"

    /// Each line repeats the prefixes of the blocks around it, so deep nesting multiplies the size.
    private static let maximumDepth: Int = 40
    /// Each use of a link reference copies its definition.
    private static let maximumExpansionBytes: Int = 64 << 20

    /// cmark would drop the escapes that only GitHub's extensions need, so private-use characters replace them.
    private static let placeholders: [Unicode.Scalar: Unicode.Scalar] = [
        "|": "\u{10FFF0}", "~": "\u{10FFF1}", "$": "\u{10FFF2}", "\n": "\u{10FFF3}",
    ]

    func sanitized(_ markdown: String) -> String {
        var source = Self.withPlaceholders(markdown)
        if source.utf8.count(where: { $0 == UInt8(ascii: "]") }) * source.utf8.count > Self.maximumExpansionBytes {
            source = source.replacing(/\]:/.matchingSemantics(.unicodeScalar), with: "]\(InertText.separator):")
        }
        guard let root = cmark_parse_document(source, source.utf8.count, CMARK_OPT_DEFAULT) else { return "" }
        defer { cmark_node_free(root) }
        guard let nodes = Self.nodes(under: root) else { return MarkdownText.escaped(markdown) }
        for node in nodes { restrict(node) }
        cmark_consolidate_text_nodes(root)
        let restricted = Self.nodes(under: root, depth: .max) ?? []
        for node in restricted where cmark_node_get_type(node) == CMARK_NODE_TEXT {
            var text = Self.replacing("\n", in: inert(Self.literal(node)))
            // cmark would write these unescaped, and so start a code block.
            if Self.startsLine(node) {
                text = String(text.unicodeScalars.drop { $0 == " " || $0 == "\t" })
                if text.utf8.starts(with: "~~~".utf8) { text = Self.replacing("~", in: text) }
            }
            cmark_node_set_literal(node, text)
        }
        for node in restricted where cmark_node_get_type(node) == CMARK_NODE_PARAGRAPH { Self.protectCells(of: node) }
        guard let rendered = cmark_render_commonmark(root, CMARK_OPT_DEFAULT, 0) else { return "" }
        defer { free(rendered) }
        let result = String(decoding: String(cString: rendered).utf8.dropLast(), as: UTF8.self)
        guard isRestricted(Self.withoutPlaceholders(result, lineBreak: "&#10;")) else {
            return MarkdownText.escaped(markdown)
        }
        return Self.withoutPlaceholders(result, lineBreak: lineBreak)
    }

    private func inert(_ text: String) -> String {
        keepsLinks ? InertText.withoutMentions(text) : InertText.withoutReferences(text)
    }

    /// cmark does not promise that what it writes parses to the same document, so the result is checked.
    private func isRestricted(_ markdown: String) -> Bool {
        guard let root = cmark_parse_document(markdown, markdown.utf8.count, CMARK_OPT_DEFAULT) else { return false }
        defer { cmark_node_free(root) }
        cmark_consolidate_text_nodes(root)
        return Self.nodes(under: root)?.allSatisfy { node in
            switch cmark_node_get_type(node) {
            case CMARK_NODE_HTML_INLINE, CMARK_NODE_HTML_BLOCK: Self.literal(node).trimmed == "<!-- end list -->"
            case CMARK_NODE_LINK, CMARK_NODE_IMAGE: keepsLinks
            case CMARK_NODE_TEXT: inert(" \(Self.literal(node)) ") == " \(Self.literal(node)) "
            default: true
            }
        } ?? false
    }

    private static func startsLine(_ node: OpaquePointer) -> Bool {
        guard let previous = cmark_node_previous(node) else {
            return cmark_node_get_type(cmark_node_parent(node)) == CMARK_NODE_PARAGRAPH
        }
        return [CMARK_NODE_SOFTBREAK, CMARK_NODE_LINEBREAK].contains(cmark_node_get_type(previous))
    }

    private func restrict(_ node: OpaquePointer) {
        switch cmark_node_get_type(node) {
        case CMARK_NODE_HTML_INLINE:
            cmark_node_insert_before(node, Self.text(Self.literal(node)))
            cmark_node_free(node)
        case CMARK_NODE_HTML_BLOCK:
            let html = Self.literal(node).trimmed
            if !(html.hasPrefix("<!--") && html.hasSuffix("-->")) {
                let paragraph = cmark_node_new(CMARK_NODE_PARAGRAPH)
                cmark_node_append_child(paragraph, Self.text(html))
                cmark_node_insert_before(node, paragraph)
            }
            cmark_node_free(node)
        case CMARK_NODE_LINK, CMARK_NODE_IMAGE:
            let url = cmark_node_get_url(node).map { String(cString: $0) } ?? ""
            cmark_node_set_title(node, "")
            if keepsLinks, RichText.isWebAddress(url), !url.unicodeScalars.contains(InertText.separator) { return }
            let label = cmark_node_first_child(node).map(Self.literal) ?? ""
            // Code spans that touched would be read as one.
            let separator = String(InertText.separator)
            cmark_node_insert_before(node, Self.text(separator))
            while let child = cmark_node_first_child(node) { cmark_node_insert_before(node, child) }
            let isShown = url.isEmpty || url == label || url == "mailto:\(label)"
            cmark_node_insert_before(node, Self.text(isShown ? separator : " (\(InertText.withoutReferences(url)))"))
            cmark_node_free(node)
        case CMARK_NODE_CODE_BLOCK:
            let info = cmark_node_get_fence_info(node).map { String(cString: $0) } ?? ""
            let language = String(info.unicodeScalars.prefix { $0.isAlphanumeric || $0 == "+" })
            // GitHub renders these instead of showing them, with links.
            let isRendered = ["mermaid", "math", "geojson", "topojson", "stl"].contains(language.lowercased())
            cmark_node_set_fence_info(node, language.isEmpty || isRendered && !keepsLinks ? "text" : language)
        default: break
        }
    }

    /// GitHub splits a table row at a `|` even inside a code span, which would expose the span's content.
    private static func protectCells(of paragraph: OpaquePointer) {
        let inlines = nodes(under: paragraph, depth: .max) ?? []
        let isTable = inlines.contains { node in
            let text = cmark_node_get_type(node) == CMARK_NODE_TEXT ? literal(node).utf8 : "".utf8
            return startsLine(node) && text.contains(UInt8(ascii: "-")) && text.allSatisfy("|-: \t".utf8.contains)
        }
        for node in inlines where isTable && cmark_node_get_type(node) == CMARK_NODE_CODE {
            cmark_node_set_literal(node, replacing("|", in: literal(node)))
        }
    }

    /// Children before their parents. Nil if the document is nested too deeply.
    private static func nodes(under root: OpaquePointer, depth: Int = maximumDepth) -> [OpaquePointer]? {
        guard depth > 0 else { return nil }
        var result: [OpaquePointer] = []
        var next = cmark_node_first_child(root)
        while let child = next {
            guard let inner = nodes(under: child, depth: depth - 1) else { return nil }
            result += inner
            result.append(child)
            next = cmark_node_next(child)
        }
        return result
    }

    private static func literal(_ node: OpaquePointer) -> String {
        cmark_node_get_literal(node).map { String(cString: $0) } ?? ""
    }

    private static func text(_ literal: String) -> OpaquePointer? {
        let node = cmark_node_new(CMARK_NODE_TEXT)
        cmark_node_set_literal(node, literal)
        return node
    }

    private static func replacing(_ sign: Unicode.Scalar, in text: String) -> String {
        String(String.UnicodeScalarView(text.unicodeScalars.map { $0 == sign ? placeholders[sign] ?? $0 : $0 }))
    }

    private static func withPlaceholders(_ markdown: String) -> String {
        var result = String.UnicodeScalarView()
        var isEscaped = false
        for scalar in markdown.unicodeScalars where !("\u{10FFF0}"..."\u{10FFF3}").contains(scalar) {
            if isEscaped, scalar != "\n", let placeholder = placeholders[scalar] {
                result.removeLast()
                result.append(placeholder)
            } else {
                result.append(scalar)
            }
            isEscaped = scalar == "\\" && !isEscaped
        }
        return String(result)
    }

    private static func withoutPlaceholders(_ text: String, lineBreak: String) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            if scalar.value >= 0x10FFF0, let sign = Self.placeholders.first(where: { $0.value == scalar })?.key {
                result += sign == "\n" ? lineBreak : "\\\(sign)"
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}

import AnalysisKit

/// Extracts the content of an HTML page as blocks of text, each with the headings above it.
struct PageReader {
    private(set) var blocks: [TextBlock] = []
    private var outline = HeadingOutline()
    /// The defined terms and table captions around the current element.
    private var labels: [String] = []
    private var current = ""
    /// Bytes of the current text that are in links.
    private var linked = 0

    init(_ root: MarkupElement) {
        let articles = Self.count("article", in: root)
        let content =
            root.first { $0.name == "main" || $0.attributes["role"] == "main" }
            ?? (articles == 1 ? root.first { $0.name == "article" } : nil)
        read(content ?? root.first { $0.name == "body" } ?? root, isLink: false)
        finish()
        // A page may have its text beside what it calls its main part.
        if blocks.isEmpty, content != nil {
            read(root, isLink: false)
            finish()
        }
    }

    private static func count(_ name: String, in element: MarkupElement) -> Int {
        element.elements.reduce(element.name == name ? 1 : 0) { $0 + count(name, in: $1) }
    }

    private mutating func read(_ element: MarkupElement, isLink: Bool) {
        guard !Self.isSurroundings(element) else { return }
        if let level = Self.headings.firstIndex(of: element.name) {
            finish()
            outline.add(Self.text(of: element), level: level)
            return
        }
        let isBlock = Self.blocks.contains(element.name)
        if isBlock { finish() }
        let outerLabels = labels
        defer { labels = outerLabels }
        if element.name == "table", let table = PageTable(element) {
            labels += element.elements("caption").map(Self.text)
            for row in table.rows { append(row, kind: .row) }
            return
        }
        var terms: [String] = []
        for child in element.children {
            switch child {
            case .text(let text):
                current += text
                if isLink { linked += text.utf8.count }
            case .element(let inner) where inner.name == "dt" || inner.name == "summary":
                finish()
                // Consecutive terms share one definition.
                terms = terms.suffix(3) + [Self.text(of: inner)]
                labels = outerLabels + [terms.joined(separator: ", ").shortened(toBytes: HeadingOutline.headingBytes)]
            case .element(let inner) where inner.name == "sup":
                current += Self.superscript(inner)
            case .element(let inner):
                terms = []
                read(inner, isLink: isLink || inner.name == "a")
            }
        }
        if isBlock { finish(element.name == "pre" ? .code : .prose) } else if element.name == "br" { current += " " }
    }

    private mutating func finish(_ kind: TextBlock.Kind = .prose) {
        let text = current.singleSpaced
        // A short line that is nearly all links is navigation.
        let isMenu = text.utf8.count < 200 && 10 * linked > 7 * current.utf8.count
        if !isMenu { append(text, kind: kind) }
        current = ""
        linked = 0
    }

    private mutating func append(_ text: String, kind: TextBlock.Kind) {
        if !text.isEmpty { blocks.append(TextBlock(text: text, kind: kind, headings: outline.headings + labels)) }
    }

    /// The text of a heading or a cell on one line.
    static func text(of element: MarkupElement) -> String { rawText(of: element).singleSpaced }

    private static func rawText(of element: MarkupElement) -> String {
        element.children.map { child -> String in
            switch child {
            case .text(let text): return text
            case .element(let inner):
                let isPermalink = inner.name == "a" && ["#", "¶", "§"].contains(inner.text)
                if isPermalink || others.contains(inner.name) || inner.attributes["hidden"] != nil { return "" }
                if inner.name == "sup" { return superscript(inner) }
                let gap = inner.name == "br" || blocks.contains(inner.name) ? " " : ""
                return gap + rawText(of: inner) + gap
            }
        }.joined()
    }

    /// An exponent is written as `^48`, and a footnote mark as `[1]`, so that neither changes the number before it.
    private static func superscript(_ element: MarkupElement) -> String {
        let text = text(of: element)
        if ["", "st", "nd", "rd", "th", "®", "™"].contains(text) || text.hasPrefix("[") { return text }
        if !element.elements("a").isEmpty { return "[\(text)]" }
        return text.dropFirst().allSatisfy { $0.isLetter || $0.isNumber } ? "^\(text)" : "^(\(text))"
    }

    static let headings = ["h1", "h2", "h3", "h4", "h5", "h6"]
    private static let blocks: Set<String> = [
        "address", "article", "blockquote", "body", "caption", "dd", "details", "div", "dl", "dt", "figcaption",
        "figure", "li", "main", "ol", "p", "pre", "section", "summary", "table", "td", "th", "tr", "ul",
    ]
    private static let others: Set<String> = [
        "aside", "button", "canvas", "dialog", "footer", "form", "head", "iframe", "menu", "nav", "noscript", "object",
        "script", "select", "style", "svg", "template", "textarea",
    ]
    private static let roles: Set<String> = [
        "banner", "complementary", "contentinfo", "dialog", "navigation", "search",
    ]
    private static let classes = [
        "ad", "ads", "advert", "advertisement", "breadcrumb", "breadcrumbs", "comments", "cookie", "cookies", "footer",
        "menu", "modal", "nav", "navbar", "navigation", "newsletter", "pagination", "popup", "promo", "related",
        "share", "sidebar", "social", "toc",
    ]

    private static func isSurroundings(_ element: MarkupElement) -> Bool {
        if others.contains(element.name) || roles.contains(element.attributes["role"] ?? "") { return true }
        if element.attributes["hidden"] != nil || element.attributes["aria-hidden"] == "true" { return true }
        guard !["html", "body", "main", "article"].contains(element.name) else { return false }
        // The ID of a heading or a section is derived from its title, which may well be "Cookies".
        let isTitled = headings.contains(element.name) || element.name == "section"
        let id = isTitled && element.attributes["id"] != "comments" ? "" : element.attributes["id"] ?? ""
        // `sidebar-left` is one; `has-sidebar` is what stands beside it.
        let names = "\(element.attributes["class"] ?? "") \(id)".lowercased().split(separator: " ")
        return names.contains { name in
            classes.contains { name == $0 || name.hasPrefix("\($0)-") || name.hasPrefix("\($0)_") }
        }
    }
}

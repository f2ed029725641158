import AgentRuntime
import AnalysisKit
import Egress

/// What a page says, without what surrounds it.
struct ReadablePage: Sendable {
    struct Passage: Sendable {
        /// The heading above it.
        var heading: String
        /// One line for each paragraph or item of a list.
        var text: String
    }

    var title: String
    var address: String
    /// Cited by their numbers, from 1.
    var passages: [Passage]

    /// A passage goes on until it has so many bytes.
    private static let passageBytes = 400

    /// Reads HTML and plain text; nil for any other kind of document.
    init?(_ page: WebPage, limits: Limits) {
        address = page.url.description
        let type = page.mediaType
        if type.contains("html") || type.isEmpty {
            let charset = (page.headers["content-type"] ?? "").lowercased().split(separator: "charset=").dropFirst()
                .first
            let name = charset.map { $0.filter { $0 != "\"" && $0 != "'" }.prefix { $0 != ";" && $0 != " " } }.map(
                String.init)
            guard let root = MarkupElement.html(page.body, charset: name, limits: limits) else { return nil }
            let reader = PageReader(root)
            title = root.first { $0.name == "title" }?.text ?? ""
            passages = Self.passages(reader.blocks)
            if title.isEmpty { title = reader.blocks.first { $0.isHeading }?.text ?? address }
        } else if type.hasPrefix("text/") {
            title = address
            let paragraphs = page.text.replacing("\r\n", with: "\n").split(separator: "\n\n")
            passages = Self.passages(
                paragraphs.map {
                    PageReader.Block(
                        text: $0.split(whereSeparator: \.isWhitespace).joined(separator: " "), isHeading: false)
                })
        } else {
            return nil
        }
        title = title.shortened(toBytes: 200)
    }

    init(title: String, address: String, text: String) {
        (self.title, self.address) = (title, address)
        passages = text.isEmpty ? [] : [Passage(heading: title, text: text)]
    }

    private static func passages(_ blocks: [PageReader.Block]) -> [Passage] {
        var (passages, heading, isNew): ([Passage], String, Bool) = ([], "", true)
        for block in blocks where !block.text.isEmpty {
            if block.isHeading {
                (heading, isNew) = (block.text, true)
            } else if isNew || passages[passages.count - 1].text.utf8.count >= passageBytes {
                passages.append(Passage(heading: heading, text: block.text))
                isNew = false
            } else {
                passages[passages.count - 1].text += "\n" + block.text
            }
        }
        return passages
    }
}

/// Walks through a page and keeps the blocks of text that are its content.
struct PageReader {
    struct Block {
        var text: String
        var isHeading: Bool
    }

    private(set) var blocks: [Block] = []
    private var current = ""
    /// Bytes of the current text that stand in links.
    private var linked = 0

    init(_ root: MarkupElement) {
        let articles = Self.count("article", in: root)
        let content =
            root.first { $0.name == "main" || $0.attributes["role"] == "main" }
            ?? (articles == 1 ? root.first { $0.name == "article" } : nil)
        read(content ?? root.first { $0.name == "body" } ?? root, isLink: false)
        finish(isHeading: false)
        // A page may have its text beside what it calls its main part.
        if blocks.isEmpty, content != nil {
            read(root, isLink: false)
            finish(isHeading: false)
        }
    }

    private static func count(_ name: String, in element: MarkupElement) -> Int {
        element.elements.reduce(element.name == name ? 1 : 0) { $0 + count(name, in: $1) }
    }

    private mutating func read(_ element: MarkupElement, isLink: Bool) {
        guard !Self.isSurroundings(element) else { return }
        let isHeading = Self.headings.contains(element.name)
        let isBlock = isHeading || Self.blocks.contains(element.name)
        if isBlock { finish(isHeading: false) }
        for child in element.children {
            switch child {
            case .text(let text):
                current += text
                if isLink { linked += text.utf8.count }
            case .element(let inner): read(inner, isLink: isLink || inner.name == "a")
            }
        }
        if isBlock { finish(isHeading: isHeading) } else if element.name == "br" { current += " " }
    }

    private mutating func finish(isHeading: Bool) {
        let text = current.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        // A short line that is nearly all links leads somewhere else and says nothing.
        let isMenu = !isHeading && text.utf8.count < 200 && 10 * linked > 7 * current.utf8.count
        if !text.isEmpty, !isMenu { blocks.append(Block(text: text, isHeading: isHeading)) }
        (current, linked) = ("", 0)
    }

    private static let headings: Set<String> = ["h1", "h2", "h3", "h4", "h5", "h6"]
    private static let blocks: Set<String> = [
        "address", "article", "blockquote", "body", "caption", "dd", "details", "div", "dl", "dt", "figcaption",
        "figure", "li",
        "main", "ol", "p", "pre", "section", "summary", "table", "td", "th", "tr", "ul",
    ]
    private static let others: Set<String> = [
        "aside", "button", "canvas", "dialog", "footer", "form", "head", "iframe", "menu", "nav", "noscript", "object",
        "script",
        "select", "style", "svg", "template", "textarea",
    ]
    private static let roles: Set<String> = [
        "banner", "complementary", "contentinfo", "dialog", "navigation", "search",
    ]
    private static let classes = [
        "ad", "ads", "advert", "advertisement", "breadcrumb", "breadcrumbs", "comments", "cookie", "cookies", "footer",
        "menu",
        "modal", "nav", "navbar", "navigation", "newsletter", "pagination", "popup", "promo", "related", "share",
        "sidebar",
        "social", "toc",
    ]

    private static func isSurroundings(_ element: MarkupElement) -> Bool {
        if others.contains(element.name) || roles.contains(element.attributes["role"] ?? "") { return true }
        if element.attributes["hidden"] != nil || element.attributes["aria-hidden"] == "true" { return true }
        guard !["html", "body", "main", "article"].contains(element.name) else { return false }
        // `sidebar-left` is one; `has-sidebar` is what stands beside it.
        let names = "\(element.attributes["class"] ?? "") \(element.attributes["id"] ?? "")".lowercased().split(
            separator: " ")
        return names.contains { name in
            classes.contains { name == $0 || name.hasPrefix("\($0)-") || name.hasPrefix("\($0)_") }
        }
    }
}

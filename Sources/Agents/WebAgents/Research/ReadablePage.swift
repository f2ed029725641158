import AgentRuntime
import AnalysisKit
import Egress

/// What a page says, without what surrounds it.
struct ReadablePage: Sendable {
    struct Passage: Sendable {
        /// Neighbours under the same headings.
        var blocks: [TextBlock]

        var headings: [String] { blocks.first?.headings ?? [] }
        var text: String { blocks.map(\.text).joined(separator: "\n") }
        var textWithHeadings: String { (headings + [text]).joined(separator: "\n") }
    }

    var title: String
    var address: String
    /// Cited by their numbers, from 1.
    var passages: [Passage]
    var links: [SiteLink] = []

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
            if title.isEmpty { title = reader.blocks.lazy.compactMap(\.headings.first).first ?? address }
            links = SiteLink.all(in: root, at: page.url)
        } else if type.hasPrefix("text/") {
            title = address
            passages = Self.passages(TextBlock.blocks(ofPlainText: page.text))
        } else {
            return nil
        }
        title = title.shortened(toBytes: 200)
    }

    init(title: String, address: String, text: String) {
        (self.title, self.address) = (title, address)
        passages = text.isEmpty ? [] : [Passage(blocks: [TextBlock(text: text, headings: [title])])]
    }

    /// One line for each block, and for each heading in Markdown's notation.
    var plainText: String {
        var lines: [String] = []
        var previous: [String] = []
        for passage in passages {
            let shared = zip(previous, passage.headings).prefix { $0.0 == $0.1 }.count
            // After a definition list, the section's heading is repeated to end the last term.
            let kept = passage.headings == previous ? shared : min(shared, max(0, passage.headings.count - 1))
            for (depth, heading) in passage.headings.enumerated().dropFirst(kept) {
                lines.append(String(repeating: "#", count: depth + 1) + " " + heading)
            }
            lines.append(passage.text)
            previous = passage.headings
        }
        return lines.joined(separator: "\n")
    }

    private static func passages(_ blocks: [TextBlock]) -> [Passage] {
        var passages: [Passage] = []
        var bytes = 0
        for block in blocks {
            if passages.last?.headings != block.headings || bytes >= passageBytes {
                passages.append(Passage(blocks: []))
                bytes = 0
            }
            passages[passages.count - 1].blocks.append(block)
            bytes += block.text.utf8.count
        }
        return passages
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import TextEncoding
import WebAgents

/// A list of a site's pages for search engines (<https://www.sitemaps.org/protocol.html>).
struct Sitemap: Sendable {
    struct Entry: Sendable {
        /// As written.
        var location: String
        var line: Int
        /// Nil where that is no whole address.
        var url: EgressURL?
    }

    /// Names other sitemaps, not pages.
    let isIndex: Bool
    let entries: [Entry]
    /// Beyond the limit.
    let omitted: Int

    /// Reads XML, and plain text with an address a line; nil for anything else.
    init?(_ page: WebPage, limits: Limits) {
        var locations: [(text: String, line: Int)]
        if page.mediaType == "text/plain" && !ByteSearch.contains("<", in: page.body.prefix(1_000)) {
            isIndex = false
            locations = page.text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
                .map { (text: $1.trimmed, line: $0 + 1) }.filter { !$0.text.isEmpty }
        } else {
            guard let root = MarkupElement.xml(page.body, limits: limits),
                root.name == "urlset" || root.name == "sitemapindex"
            else { return nil }
            isIndex = root.name == "sitemapindex"
            let texts = root.elements(isIndex ? "sitemap" : "url").map { $0.elements("loc").first?.text ?? "" }
            let lines = Self.lines(of: isIndex ? "<sitemap" : "<url", in: page.body)
            // A comment can hold an entry; then the places are not sure, and none is given.
            locations = texts.enumerated().map { (text: $1, line: lines.count == texts.count ? lines[$0] : 1) }
        }
        omitted = max(0, locations.count - limits.security.sitemapEntries)
        locations = Array(locations.prefix(limits.security.sitemapEntries))
        entries = locations.map { Entry(location: $0.text, line: $0.line, url: try? EgressURL($0.text)) }
    }

    /// The lines on which a tag of this name begins.
    private static func lines(of tag: String, in body: [UInt8]) -> [Int] {
        let mark = Array(tag.utf8)
        var (line, lines): (Int, [Int]) = (1, [])
        for place in body.indices {
            if body[place] == Ascii.newline { line += 1 }
            // `<url>` and not `<urlset>`.
            guard body[place] == mark[0], body[place...].starts(with: mark), place + mark.count < body.count,
                !Ascii.isLetter(body[place + mark.count])
            else { continue }
            lines.append(line)
        }
        return lines
    }
}

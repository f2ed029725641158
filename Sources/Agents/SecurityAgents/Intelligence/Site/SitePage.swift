import AgentRuntime
import AnalysisKit
import Egress
import TextEncoding
import WebAgents

/// What the markup of a page says about it, and where it leads.
struct SitePage: Sendable {
    struct Link: Sendable, Hashable {
        /// As written.
        var reference: String
        var url: EgressURL
    }

    let page: WebPage
    let title: String
    /// By name or property, in lower case: `description`, `generator`, `og:site_name`.
    let metadata: [String: String]
    let language: String
    let canonical: String
    /// Addresses of scripts, styles and other parts, as written.
    let parts: [String]
    /// Each address once, in the order of the page.
    let links: [Link]

    /// Nil for what is no HTML. Blocks: for tool threads.
    init?(_ page: WebPage, limits: Limits) {
        let type = page.mediaType
        guard type.contains("html") || type.isEmpty,
            let root = MarkupElement.html(page.body, charset: page.charset, limits: limits)
        else { return nil }
        self.page = page
        title = (root.first { $0.name == "title" }?.text ?? "").shortened(toBytes: 200)
        language = root.first { $0.name == "html" }?.attributes["lang"] ?? ""
        var metadata: [String: String] = [:]
        var (canonical, base): (String, EgressURL) = ("", page.url)
        var parts: [String] = []
        var links: [Link] = []
        var seen: Set<EgressURL> = []
        root.visit { element in
            let attributes = element.attributes
            switch element.name {
            case "meta":
                guard let name = attributes["name"] ?? attributes["property"], let content = attributes["content"]
                else { return }
                if metadata[name.lowercased()] == nil { metadata[name.lowercased()] = content.trimmed }
            case "base": base = attributes["href"].flatMap { try? page.url.resolving($0.trimmed) } ?? base
            case "link":
                guard let reference = attributes["href"] else { return }
                if attributes["rel"]?.lowercased() == "canonical" {
                    canonical = reference.trimmed
                } else {
                    parts.append(reference)
                }
            case "script": if let reference = attributes["src"] { parts.append(reference) }
            case "a", "area":
                guard let reference = attributes["href"], !reference.trimmed.hasPrefix("#"),
                    links.count < limits.security.pageLinks, let url = try? base.resolving(reference.trimmed),
                    seen.insert(url).inserted
                else { return }
                links.append(Link(reference: reference, url: url))
            default: break
            }
        }
        (self.metadata, self.canonical, self.parts, self.links) = (metadata, canonical, parts, links)
    }
}

extension MarkupElement {
    /// Calls `body` with this element and all inside it, in the order of the document.
    func visit(_ body: (MarkupElement) -> Void) {
        body(self)
        for element in elements { element.visit(body) }
    }
}

extension WebPage {
    /// As the server names it: `charset=` of the content type.
    var charset: String? {
        let parameters = (headers["content-type"] ?? "").lowercased().split(separator: ";").dropFirst().map(\.trimmed)
        let named = parameters.first { $0.hasPrefix("charset=") }?.dropFirst("charset=".count)
        return named.map { $0.filter { $0 != "\"" && $0 != "'" } }
    }
}

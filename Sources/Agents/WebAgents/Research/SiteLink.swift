import Egress

/// A link to another page of the same origin.
struct SiteLink: Sendable {
    var url: EgressURL
    /// The text of the link and its destination as written.
    var label: String
    /// The destination is in the directory of the linking page, or below it.
    var isNearby: Bool

    private static let linksPerPage = 5_000
    private static let pageExtensions: Set<Substring> = ["html", "htm", "xhtml", "md", "txt", "php", "asp", "aspx"]
    private static let actions: Set<Substring> = ["login", "logout", "signin", "signout", "signup", "unsubscribe"]

    static func all(in root: MarkupElement, at page: EgressURL) -> [SiteLink] {
        let declaredBase = root.first { $0.name == "base" }?.attributes["href"]
        let base = declaredBase.flatMap { try? page.resolving($0) } ?? page
        let directory = String(page.pathAndQuery.prefix { $0 != "?" }.reversed().drop { $0 != "/" }.reversed())
        var links: [SiteLink] = []
        var pending = [root]
        while links.count < linksPerPage, let element = pending.popLast() {
            pending += element.elements.reversed()
            guard element.name == "a", let reference = element.attributes["href"],
                element.attributes["rel"]?.contains("nofollow") != true,
                let url = destination(reference, from: base), url.endpoint == page.endpoint
            else { continue }
            let label = "\(element.text.prefix(200)) \(reference)"
            links.append(SiteLink(url: url, label: label, isNearby: url.pathAndQuery.hasPrefix(directory)))
        }
        return links
    }

    /// Nil for another origin, a download, or a URL that may trigger an action.
    static func destination(_ reference: String, from base: EgressURL) -> EgressURL? {
        let path = String(reference.prefix { $0 != "#" })
        guard !path.isEmpty, let url = try? base.resolving(path), url.endpoint == base.endpoint,
            !url.pathAndQuery.contains("?")
        else { return nil }
        let name = url.pathAndQuery.lowercased().split(separator: "/").last ?? ""
        guard !actions.contains(name) else { return nil }
        guard !url.pathAndQuery.hasSuffix("/"), let suffix = name.split(separator: ".").dropFirst().last else {
            return url
        }
        return pageExtensions.contains(suffix) || suffix.allSatisfy(\.isNumber) ? url : nil
    }

    /// The destinations without repeats, the most promising for a question first.
    static func ranked(_ links: [SiteLink], by terms: Set<String>) -> [EgressURL] {
        let scores = PassageIndex(links.map(\.label)).scores(terms)
        var seen: Set<EgressURL> = []
        return zip(links, scores).filter { $0.0.isNearby || $0.1 > 0 }.sorted { $0.1 > $1.1 }.map(\.0.url)
            .filter { seen.insert($0).inserted }
    }
}

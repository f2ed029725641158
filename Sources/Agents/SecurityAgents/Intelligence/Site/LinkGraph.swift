import AgentRuntime
import AnalysisKit
import Egress
import WebAgents

/// Which pages of a site link to which, and to which other sites. Pure: pages are handed in.
struct LinkGraph: Sendable {
    struct Node: Sendable {
        var url: EgressURL
        var title = ""
        /// 0 where there was no answer.
        var status = 0
        /// Clicks from the first page.
        var depth: Int
    }

    private(set) var nodes: [Node] = []
    /// Pages that were found and not asked for.
    private(set) var waiting: [Node]
    /// From page to page, as places in `nodes`.
    private(set) var edges: Set<Edge> = []
    /// From pages to other hosts.
    private(set) var exits: [String: Set<Int>] = [:]
    /// Links to pages that are gone.
    private(set) var dead: [DeadLink] = []
    /// The links on each page that was read.
    private var links: [Int: (page: WebPage, links: [SitePage.Link])] = [:]
    private var known: Set<EgressURL>
    private let site: Endpoint
    private let robots: RobotsFile?

    struct Edge: Sendable, Hashable {
        var from: Int
        var to: Int
    }

    struct DeadLink: Sendable {
        var page: EgressURL
        var line: Int
        var target: EgressURL
        var status: Int
    }

    init(start: EgressURL, robots: RobotsFile?) {
        waiting = [Node(url: start, depth: 0)]
        known = [start]
        site = start.endpoint
        self.robots = robots
    }

    /// Ends of paths behind which no page is expected.
    private static let files: Set<String> = [
        "avif", "bz2", "css", "csv", "deb", "dmg", "doc", "docx", "epub", "exe", "gif", "gz", "ico", "iso", "jpeg",
        "jpg", "js",
        "json", "mp3", "mp4", "msi", "ods", "odt", "ogg", "pdf", "png", "ppt", "pptx", "rpm", "svg", "tar", "tgz",
        "txt", "wav",
        "webm", "webp", "xls", "xlsx", "xml", "xz", "zip",
    ]

    /// Takes the next pages to be asked for, those nearest to the first one before others.
    mutating func next(_ count: Int) -> [Node] {
        let taken = Array(waiting.prefix(count))
        waiting.removeFirst(taken.count)
        return taken
    }

    /// - Parameters:
    ///   - answer: nil where there was none.
    ///   - page: nil for what is no HTML.
    mutating func add(_ node: Node, _ answer: WebPage?, _ page: SitePage?) {
        var node = node
        (node.status, node.title) = (answer?.status ?? 0, page?.title ?? "")
        nodes.append(node)
        // A redirect may have led away.
        guard let answer, let page, answer.status == 200, answer.url.endpoint == site else { return }
        links[nodes.count - 1] = (answer, page.links)
        for link in page.links where link.url.endpoint == site && known.insert(link.url).inserted {
            let path = link.url.pathAndQuery.prefix { $0 != "?" }.lowercased()
            let end = path.split(separator: "/").last?.split(separator: ".").dropFirst().last.map(String.init) ?? ""
            guard !Self.files.contains(end), robots?.allows(link.url.pathAndQuery, for: RobotsFile.ownAgent) ?? true
            else {
                continue
            }
            waiting.append(Node(url: link.url, depth: node.depth + 1))
        }
    }

    /// Draws the edges, once all pages are there.
    mutating func connect() {
        let places = Dictionary(nodes.enumerated().map { ($1.url, $0) }, uniquingKeysWith: { first, _ in first })
        for (from, entry) in links.sorted(by: { $0.key < $1.key }) {
            for link in entry.links {
                guard link.url.endpoint == site else {
                    exits["\(link.url.endpoint.host)", default: []].insert(from)
                    continue
                }
                guard let to = places[link.url], to != from else { continue }
                edges.insert(Edge(from: from, to: to))
                guard nodes[to].status == 404 || nodes[to].status == 410 else { continue }
                dead.append(
                    DeadLink(
                        page: nodes[from].url, line: entry.page.line(of: link.reference), target: link.url,
                        status: nodes[to].status))
            }
        }
    }
}

// MARK: Drawing

extension LinkGraph {
    /// Other hosts, those that most pages link to first.
    var rankedExits: [(host: String, pages: Set<Int>)] {
        exits.map { (host: $0.key, pages: $0.value) }.sorted { ($1.pages.count, $0.host) < ($0.pages.count, $1.host) }
    }

    /// A Mermaid flowchart: pages as boxes, other hosts as rounded ones with broken lines to them.
    func diagram(hosts limit: Int) -> String {
        var lines = ["flowchart LR"]
        for (place, node) in nodes.enumerated() {
            let status = node.status == 200 ? "" : node.status == 0 ? " (no answer)" : " (\(node.status))"
            lines.append("    p\(place)[\"\(Self.label(node.url.pathAndQuery))\(status)\"]")
        }
        let hosts = rankedExits.prefix(limit)
        for (place, exit) in hosts.enumerated() { lines.append("    h\(place)([\"\(Self.label(exit.host))\"])") }
        for edge in edges.sorted(by: { ($0.from, $0.to) < ($1.from, $1.to) }) {
            lines.append("    p\(edge.from) --> p\(edge.to)")
        }
        for (place, exit) in hosts.enumerated() {
            lines += exit.pages.sorted().map { "    p\($0) -.-> h\(place)" }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Inside quotes Mermaid reads `#quot;` and the like as signs, and Markdown between backticks.
    private static func label(_ text: String) -> String {
        text.shortened(toBytes: 60).replacing("#", with: "#35;").replacing("\"", with: "#quot;").replacing(
            "<", with: "#lt;"
        )
        .replacing("`", with: "#96;")
    }
}

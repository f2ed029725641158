import AgentRuntime
import AnalysisKit
import Egress

/// Follows the links of the named pages within their sites, as far as `robots.txt` allows.
struct SiteCrawler {
    private let context: ToolContext
    private let terms: Set<String>
    private var visited: Set<EgressURL>
    private var robots: [Endpoint: RobotsFile?] = [:]

    private static let mostRedirects = 2

    init(_ request: ResearchRequest, context: ToolContext) {
        self.context = context
        terms = Set(Words.terms(request.question))
        visited = Set(request.pages)
    }

    /// Linked pages that cannot be read are left out silently, because the task did not name them.
    mutating func pages(linkedFrom named: [ReadablePage]) async throws(AgentError) -> [ReadablePage] {
        guard !terms.isEmpty else { return [] }
        visited.formUnion(named.compactMap { try? EgressURL($0.address) })
        var pages = named
        for _ in 0..<context.limits.web.researchLinkDepth {
            let links = pages.flatMap(\.links).filter { !visited.contains($0.url) }
            guard !links.isEmpty else { break }
            let ranked = try await context.threads.run(deadline: context.deadline) { [terms] _ throws(AgentError) in
                SiteLink.ranked(links, by: terms)
            }
            for page in try await read(ranked) where !pages.contains(where: { $0.isCopy(of: page) }) {
                pages.append(page)
            }
        }
        return Array(pages.dropFirst(named.count))
    }

    private mutating func read(_ ranked: [EgressURL]) async throws(AgentError) -> [ReadablePage] {
        let limits = context.limits
        var pages: [ReadablePage] = []
        var urls = ranked
        for _ in 0...Self.mostRedirects {
            var requests: [WebRequest] = []
            for url in urls where requests.count < limits.web.researchLinks {
                guard visited.insert(url).inserted, try await isAllowed(url) else { continue }
                var request = WebRequest(url)
                // A redirect must pass the same checks as a link.
                request.followsRedirects = false
                requests.append(request)
            }
            urls = []
            for response in try await responses(to: requests) {
                if response.status == 200 {
                    let page = try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                        ReadablePage(response, limits: limits)
                    }
                    if let page { pages.append(page) }
                } else if let url = SiteLink.destination(response.headers["location"] ?? "", from: response.url) {
                    urls.append(url)
                }
            }
        }
        return pages
    }

    private mutating func isAllowed(_ url: EgressURL) async throws(AgentError) -> Bool {
        if !robots.keys.contains(url.endpoint), let address = try? url.resolving("/robots.txt") {
            // A missing file allows everything, and an unreachable one nothing (RFC 9309, section 2.3.1).
            var file: RobotsFile?
            if let response = try await responses(to: [WebRequest(address)]).first, response.status < 500 {
                file = try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                    RobotsFile(response.status == 200 ? response.body : [])
                }
            }
            robots.updateValue(file, forKey: url.endpoint)
        }
        return robots[url.endpoint]??.allows(url.pathAndQuery, for: RobotsFile.ownAgent) == true
    }

    private func responses(to requests: [WebRequest]) async throws(AgentError) -> [WebPage] {
        var responses: [WebPage] = []
        for result in await context.fetch(requests) {
            switch result {
            case .success(let response): responses.append(response)
            case .failure(let error): if error.endsRun { throw error }
            }
        }
        return responses
    }
}

extension ReadablePage {
    /// Sites serve one page under several URLs, such as `/` and `/index.html`.
    fileprivate func isCopy(of other: ReadablePage) -> Bool {
        !passages.isEmpty && passages.elementsEqual(other.passages) { $0.textWithHeadings == $1.textWithHeadings }
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import JSON
import WebAgents

extension ToolContext {
    /// The first page of the target, asked for once in a run. Silence is remembered, too, as a page without a status.
    /// - Throws: what `fetch` throws.
    func startPage(of host: InvestigatedHost) async throws(AgentError) -> WebPage {
        let request = WebRequest(host.url)
        if let known = pages[request], known.status == 0 { throw .unreachable("\(host.url)", reason: known.text) }
        do throws(AgentError) {
            return try await fetch(request)
        } catch {
            if case .unreachable(_, let reason, _) = error {
                pages[request] = WebPage(
                    url: host.url, status: 0, headers: [], body: Array(reason.utf8), elapsed: .zero)
            }
            throw error
        }
    }

    /// The same for tools that come after the one that reports a site out of reach: nil where it is.
    func startPageIfReachable(_ arguments: JSONValue) async throws(AgentError) -> WebPage? {
        let host = try InvestigatedHost(arguments, limits)
        do throws(AgentError) {
            return try await startPage(of: host)
        } catch {
            if error.endsRun { throw error }
            return nil
        }
    }

    /// What the crawlers of a site are told; nil where it has no such file.
    func robots(of site: Endpoint) async throws(AgentError) -> RobotsFile? {
        guard let url = try? EgressURL("\(site)/robots.txt"), let page = try await answers(of: [url])[0],
            page.status == 200, !page.mediaType.contains("html")
        else { return nil }
        return try await threads.run(deadline: deadline) { _ throws(AgentError) in RobotsFile(page.body) }
    }
}

extension WebPage {
    /// The line on which a text stands for the first time, between quotes if it does so anywhere; 1 where it does not.
    func line(of text: String) -> Int {
        for needle in ["\"\(text)\"", "'\(text)'", text] {
            guard let place = ByteSearch.first(Array(needle.utf8), in: body) else { continue }
            return 1 + body[..<place].count { $0 == Ascii.newline }
        }
        return 1
    }
}

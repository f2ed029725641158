import AgentRuntime
import AnalysisKit
import Egress
import JSON
import WebAgents

/// Whether a site's maps lead search engines to pages that are there.
struct SitemapTool: Tool {
    let name: ToolName = "sitemap"
    let summary = "Reads the sitemaps of a site and looks for dead, foreign and hidden entries."
    let inputSchema = InvestigatedHost.inputSchema

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let start = try await context.startPageIfReachable(arguments) else { return .nothingToDo(name) }
        let site = start.url.endpoint
        let robots = try await context.robots(of: site)
        var survey = SitemapSurvey(site: site, robots: robots, limits: context.limits)
        // Where robots.txt names none, most sites have it here.
        let named = robots?.sitemaps ?? []
        let usual = try? EgressURL("\(site)/sitemap.xml")
        var waiting = named.isEmpty ? [usual].compactMap(\.self) : survey.addresses(named, at: "\(site)/robots.txt")
        var seen = Set(waiting)
        while !waiting.isEmpty, survey.read < context.limits.security.sitemaps {
            let address = waiting.removeFirst()
            let page = try await context.answers(of: [address])[0]
            if named.isEmpty, page?.status != 200 { break }
            let limits = context.limits
            let map = try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                page.flatMap { $0.status == 200 ? Sitemap($0, limits: limits) : nil }
            }
            for further in survey.take(map, page, at: address) where seen.insert(further).inserted {
                waiting.append(further)
            }
        }
        let sample = survey.sample
        let answers = try await context.answers(of: sample.compactMap(\.url))
        survey.judge(sample, answers)
        return survey.evidence(name, unread: waiting.count)
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Walks from the first page of a site to a few below it, and draws how they are linked.
struct LinksTool: Tool {
    let name: ToolName = "links"
    let summary = "Draws the links of a site's first page and a few pages below it, as a Mermaid diagram."
    let inputSchema = InvestigatedHost.inputSchema

    private static let dead = Rule(
        id: "links.dead", severity: .medium, certainty: .measured, title: "Dead link",
        description: "Visitors who follow it find an error, and search engines count it against the page.",
        remediation: "Correct dead links, or redirect the old addresses to the pages that took their place.")

    /// Clicks from the first page.
    private static let depth = 2
    /// Asked for at a time.
    private static let step = 4

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let start = try await context.startPageIfReachable(arguments), start.status == 200 else {
            return .nothingToDo(name)
        }
        let limits = context.limits
        let robots = try await context.robots(of: start.url.endpoint)
        var graph = LinkGraph(start: start.url, robots: robots)
        while graph.nodes.count < limits.security.crawledPages, let next = graph.waiting.first, next.depth <= Self.depth
        {
            let batch = graph.next(min(Self.step, limits.security.crawledPages - graph.nodes.count))
            let answers: [WebPage?] =
                try await next.depth == 0 ? [start] : context.answers(of: batch.map(\.url))
            let pages = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
                var pages: [SitePage?] = []
                for answer in answers {
                    try interrupt.check()
                    pages.append(answer.flatMap { SitePage($0, limits: limits) })
                }
                return pages
            }
            for (place, node) in batch.enumerated() { graph.add(node, answers[place], pages[place]) }
        }
        let crawled = graph
        return try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
            evidence(crawled, limits)
        }
    }

    private func evidence(_ crawled: LinkGraph, _ limits: Limits) -> Evidence {
        var graph = crawled
        graph.connect()
        let (answered, all) = (graph.nodes.count { $0.status > 0 }, graph.nodes.count)
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: answered, seen: all))
        if answered < all { evidence.uncheckedParts = ["\(Grouped.many(all - answered, "page")) (no response)"] }
        evidence.setFindings(
            graph.dead.map { link in
                var finding = WebTool.finding(
                    Self.dead, at: "\(link.page)", evidence: "\(link.target) answers \(link.status)", limits: limits)
                finding.location.line = link.line
                return finding
            }, limit: limits.findingsPerTool)
        evidence.headline =
            "\(Grouped.many(all, "page")) with \(Grouped.many(graph.edges.count, "link")) between them, and links to "
            + Grouped.many(graph.exits.count, "other host")
        if !graph.waiting.isEmpty {
            evidence.notes = ["\(Grouped.many(graph.waiting.count, "further page")) of the site not visited."]
        }
        evidence.artifacts = [
            Artifact(
                "links.mmd", mediaType: "text/vnd.mermaid", content: graph.diagram(hosts: limits.security.linkedHosts))
        ]
        evidence.tables = [pages(graph, limits)]
        if !graph.exits.isEmpty {
            evidence.tables.append(
                EvidenceTable(
                    title: "Other hosts that the site links to",
                    columns: [.init("Host"), .init("From pages", isNumber: true)],
                    rows: graph.rankedExits.map { [$0.host, Grouped.count($0.pages.count)] }, limit: limits.tableRows))
        }
        return evidence
    }

    private func pages(_ graph: LinkGraph, _ limits: Limits) -> EvidenceTable {
        EvidenceTable(
            title: "Pages",
            columns: [
                .init("Page"), .init("Title"), .init("Status", isNumber: true), .init("Links to", isNumber: true),
                .init("Linked from", isNumber: true),
            ],
            rows: graph.nodes.enumerated().map { place, node in
                [
                    node.url.pathAndQuery.shortened(toBytes: 120), node.title,
                    node.status == 0 ? "–" : "\(node.status)",
                    Grouped.count(graph.edges.count { $0.from == place }),
                    Grouped.count(graph.edges.count { $0.to == place }),
                ]
            }, limit: limits.tableRows)
    }
}

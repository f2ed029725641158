import AgentRuntime
import AnalysisKit
import JSON

/// What arXiv, GitHub and the registries of packages have on a question.
struct SearchTool: Tool {
    let name: ToolName = "search"
    let summary = "Searches arXiv, GitHub, npm and crates.io through their public APIs."
    let inputSchema = ResearchTool.schema

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let request = try ResearchRequest(arguments, limits: context.limits)
        let found = try await context.search(request, arguments)
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: found.answered, seen: found.asked))
        guard found.asked > 0 else { return evidence }
        evidence.notes = found.problems.map { "\($0.place): \($0.reason)." }
        evidence.metrics = [Metric("hits", "hits", Double(found.hits.count))]
        let services = Set(found.hits.map(\.service)).count
        evidence.headline =
            found.hits.isEmpty
            ? "nothing found" : "\(Grouped.many(found.hits.count, "hit")) in \(Grouped.many(services, "place"))"
        guard !found.hits.isEmpty else { return evidence }
        evidence.tables = [
            EvidenceTable(
                title: "Found", columns: [.init("Where"), .init("What"), .init("Address"), .init("Says")],
                rows: found.hits.map { service, hit in
                    [service.title, hit.title, hit.address, (hit.passages.first?.text ?? "").shortened(toBytes: 160)]
                }, limit: context.limits.tableRows)
        ]
        return evidence
    }
}

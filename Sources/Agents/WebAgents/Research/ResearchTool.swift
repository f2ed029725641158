import AgentRuntime
import AnalysisKit
import JSON

/// Reads pages and what was found, and sums them up in their own sentences, each with its source.
struct ResearchTool: Tool {
    let name: ToolName = "sources"
    let summary = "Reads pages, ranks their passages by a question, and quotes the sentences that answer it."
    let inputSchema = schema

    static let schema: JSONValue = [
        "type": "object",
        "properties": [
            "question": ["type": "string"], "target": ["type": "string", "description": "the URL of a page"],
            "pages": ["type": "string", "description": "URLs of more pages"],
            "search": ["type": "string", "description": "where to search: arxiv, github, npm, crates"],
            "follow_links": ["type": "boolean", "description": "whether to follow links within the pages' sites"],
        ],
    ]

    /// The text of all sources together that the model can search and read.
    private static let documentBytes = 8 << 20

    private static let unread = Rule(
        id: "research.unread-source", severity: .low, certainty: .measured, title: "A page that could not be read",
        description: "What it says is missing from the summary.",
        remediation: "Check the address of pages that could not be read, or name others with the same content.")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        let request = try ResearchRequest(arguments, limits: limits)
        let pages = try await context.read(pagesOf: request)
        let found = try await context.search(request, arguments)
        let sources = pages.pages + found.hits.map(\.page)
        var evidence = Evidence(
            tool: name, headline: "",
            coverage: Coverage(examined: pages.answered + found.answered, seen: pages.asked + found.asked))
        evidence.setFindings(
            pages.problems.map {
                WebTool.finding(Self.unread, at: $0.place, evidence: $0.reason, limits: limits)
            }, limit: limits.findingsPerTool)
        guard !sources.isEmpty else {
            // Then these are why the whole task fails, or is tried again.
            if let error = pages.passing ?? found.passing { throw error }
            evidence.notes = pages.problems.map { "\($0.place): \($0.reason)." }
            return evidence
        }
        evidence.uncheckedParts = (pages.problems + found.problems).map { "\($0.place) (\($0.reason))" }
        evidence.documents = sources.map {
            let text = $0.plainText.shortened(toBytes: Self.documentBytes / sources.count, atLine: true)
            return Artifact($0.address, mediaType: "text/plain", content: text)
        }
        let question = request.question
        let digest = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try Digest(of: sources, question: question, limits: limits, interrupt)
        }
        let passages = sources.reduce(0) { $0 + $1.passages.count }
        evidence.metrics = [
            Metric("sources", "sources", Double(sources.count)), Metric("passages", "passages", Double(passages)),
        ]
        let read = "\(Grouped.many(sources.count, "source")) with \(Grouped.many(passages, "passage")) read"
        evidence.headline = digest.quotes.isEmpty ? "\(read), none of them relevant to the question" : read
        guard !digest.quotes.isEmpty else { return evidence }
        evidence.tables = [digest.table(limits), digest.sourceTable(limits)]
        evidence.artifacts = [Artifact("summary.md", mediaType: "text/markdown", content: digest.markdown)]
        return evidence
    }
}

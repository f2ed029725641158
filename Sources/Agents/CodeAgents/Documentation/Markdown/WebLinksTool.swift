import AgentRuntime
import AnalysisKit
import Egress
import JSON
import TextEncoding

/// Follows links of Markdown documents to the web, a bounded number of them.
struct WebLinksTool: Tool {
    let name: ToolName = "web_links"
    let summary = "Follows web links in Markdown documents and reports dead ones."
    let inputSchema = MarkdownTool().inputSchema

    private static let dead = Rule(
        id: "markdown.dead-web-link", severity: .medium, certainty: .measured, title: "Link to a web page that is gone",
        description: "Readers who follow the link get an error page.",
        remediation: "Correct the URLs of dead links, or remove the links.")

    /// Asked for at a time.
    private static let step = 4

    private struct Link: Sendable {
        var url: EgressURL
        var file: SourceFile
        var line: Int
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        if try WebTool.address(arguments, limits) != nil { return .nothingToDo(name) }
        let (followed, count) = try await context.examine(arguments) { tree, interrupt throws(AgentError) in
            try Self.links(in: tree.files, limits, interrupt)
        }
        guard count > 0 else { return .nothingToDo(name) }
        guard arguments["follow_links"]?.boolValue != false else {
            var evidence = Evidence.nothingToDo(name)
            evidence.uncheckedParts = ["\(Grouped.many(count, "link")) to web pages (follow_links is false)"]
            return evidence
        }
        var answers: [WebPage?] = []
        let end = ContinuousClock.now + limits.code.documentLinkTime
        while answers.count < followed.count, ContinuousClock.now < end {
            answers += try await context.answers(of: followed.dropFirst(answers.count).prefix(Self.step).map(\.url))
        }
        let judged = answers.count { $0 != nil }
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: judged, seen: count))
        let findings = zip(followed, answers).compactMap { link, answer -> Finding? in
            guard let answer, answer.isGone else { return nil }
            var finding = link.file.finding(Self.dead, line: link.line, limits: limits)
            finding.evidence = SecretScanner.masked("\(link.url.text) answers \(answer.status)")
                .shortened(toBytes: limits.evidenceTextBytes)
            return finding
        }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline =
            "\(Grouped.many(judged, "link")) to web pages followed, \(Grouped.count(findings.count)) of them dead"
        let hosts = Set(followed.prefix(answers.count).map { "\($0.url.endpoint.host)" }).sorted()
        evidence.notes = [
            "To check links, requests were attempted to \(hosts.joined(separator: ", ")). Set follow_links to false to "
                + "make none."
        ]
        evidence.tables = [
            EvidenceTable(
                title: "Web links requested", columns: [.init("URL"), .init("Linked in"), .init("Response")],
                rows: zip(followed, answers).map { link, answer in
                    [
                        SecretScanner.masked(link.url.text).shortened(toBytes: 120), "\(link.file.path):\(link.line)",
                        answer.map { "\($0.status)" } ?? "none",
                    ]
                }, limit: limits.tableRows)
        ]
        if judged < count {
            evidence.uncheckedParts = [
                "\(Grouped.many(count - judged, "link")) to web pages (no response, or beyond the limit)"
            ]
        }
        return evidence
    }

    /// The links to follow, those of the README first, and the number of distinct addresses.
    private static func links(
        in files: [SourceFile], _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> (first: [Link], count: Int) {
        var links: [Link] = []
        var known: Set<UInt64> = []
        let documents = files.filter { $0.isDocument && !$0.isHistory && $0.size <= limits.code.markdownBytes }
        for file in documents.filter({ FrontPage.isNamed($0.path) }) + documents.filter({ !FrontPage.isNamed($0.path) })
        {
            try interrupt.check()
            for link in MarkdownDocument(file.bytes).links {
                let address = link.destination.trimmed
                // Templates are no addresses yet.
                guard address.hasPrefix("http"), !address.contains(where: { "{}$<>*|".contains($0) }),
                    let url = try? EgressURL(address), known.insert(ByteHash.of(url.text)).inserted,
                    links.count < limits.code.documentLinks
                else { continue }
                links.append(Link(url: url, file: file, line: link.line))
            }
        }
        return (links, known.count)
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import JSON
import TextEncoding

/// What the first page of a site says about itself, and what it is made with.
struct SiteTool: Tool {
    let name: ToolName = "site"
    let summary = "Reads the metadata of a site's home page and detects its software and services."
    let inputSchema = InvestigatedHost.inputSchema

    private static func rule(
        _ id: String, _ severity: Severity, _ certainty: Certainty, _ title: String, _ description: String,
        _ remediation: String, cwe: String? = nil
    ) -> Rule {
        Rule(
            id: "site.\(id)", severity: severity, certainty: certainty, title: title, description: description,
            remediation: remediation, cwe: cwe)
    }

    private static let failing = rule(
        "failing", .high, .measured, "The home page returns an error", "Visitors and search engines find nothing else.",
        "Return 200 for the home page, or redirect to a page that does.")
    private static let noTitle = rule(
        "no-title", .low, .measured, "The home page has no title",
        "Search results, tabs and bookmarks show the bare address.", "Give every page a title of its own.")
    private static let noIndex = rule(
        "noindex", .medium, .likely, "The home page blocks search engines",
        "That is how sites are kept back until they open, and is often left so by mistake.",
        "Remove noindex, unless the site should not be indexed.")
    private static let foreignCanonical = rule(
        "foreign-canonical", .medium, .likely, "The home page has a canonical link to another site",
        "Search engines show the other address in its place.", "Let the canonical link name the page's own address.")
    private static let version = rule(
        "version-revealed", .low, .measured, "The server discloses its version",
        "Attackers who search for servers with a known vulnerability can find this one.",
        "Switch off versions in the headers and in the generator tag.", cwe: "CWE-200")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let page = try await context.startPage(of: InvestigatedHost(arguments, context.limits))
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
            examine(page, limits)
        }
    }

    private func examine(_ page: WebPage, _ limits: Limits) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        var findings: [Finding] = []
        func found(_ rule: Rule, _ text: String, line: Int = 1) {
            var finding = WebTool.finding(rule, at: "\(page.url)", evidence: text, limits: limits)
            finding.location.line = line
            findings.append(finding)
        }
        if page.status >= 400 { found(Self.failing, "answers \(page.status)") }
        guard let site = SitePage(page, limits: limits) else {
            evidence.setFindings(findings, limit: limits.findingsPerTool)
            evidence.headline = "returns \(page.status) with \(page.mediaType), which is not an HTML page"
            return evidence
        }
        if page.status < 400 {
            if site.title.isEmpty { found(Self.noTitle, "no title element with a text") }
            let orders = "\(site.metadata["robots"] ?? "") \(page.headers["x-robots-tag"] ?? "")".lowercased()
            if orders.contains("noindex") {
                found(
                    Self.noIndex, "robots: \(orders.trimmed)", line: page.line(of: site.metadata["robots"] ?? "noindex")
                )
            }
            if let other = try? page.url.resolving(site.canonical), !Self.areRelated(other, page.url) {
                found(Self.foreignCanonical, "canonical: \(site.canonical)", line: page.line(of: site.canonical))
            }
        }
        let technologies = Technology.all(in: site)
        for technology in technologies where technology.isDeclared && technology.version?.contains(".") ?? false {
            found(Self.version, technology.sign)
        }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline = site.title.isEmpty ? "a page without a title" : "'\(site.title)'"
        if !technologies.isEmpty {
            evidence.headline += ", made with \(technologies.prefix(4).map(\.name).joined(separator: ", "))"
        }
        evidence.tables = [Self.facts(site, limits)]
        if !technologies.isEmpty {
            evidence.tables.append(
                EvidenceTable(
                    title: "Software and services", columns: [.init("Name"), .init("Version"), .init("Seen in")],
                    rows: technologies.map { [$0.name, $0.version ?? "", $0.sign.shortened(toBytes: 120)] },
                    limit: limits.tableRows))
        }
        return evidence
    }

    /// `example.org` and `www.example.org` are one site.
    private static func areRelated(_ left: EgressURL, _ right: EgressURL) -> Bool {
        let (left, right) = ("\(left.endpoint.host)", "\(right.endpoint.host)")
        return left == right || left.hasSuffix(".\(right)") || right.hasSuffix(".\(left)")
    }

    private static func facts(_ site: SitePage, _ limits: Limits) -> EvidenceTable {
        let facts = [
            ("Address", "\(site.page.url)"), ("Status", "\(site.page.status)"), ("Title", site.title),
            ("Description", site.metadata["description"] ?? site.metadata["og:description"] ?? ""),
            ("Site", site.metadata["og:site_name"] ?? ""), ("Author", site.metadata["author"] ?? ""),
            ("Language", site.language), ("Canonical address", site.canonical),
        ]
        return EvidenceTable(
            title: "Home page", columns: [.init("What"), .init("Value")],
            rows: facts.filter { !$0.1.isEmpty }.map { [$0.0, $0.1.shortened(toBytes: 300)] }, limit: limits.tableRows)
    }
}

import AgentRuntime
import AnalysisKit
import Egress
import JSON
import WebAgents

/// What a site asks of crawlers, what it tells everybody by that, and what is wrong with it.
struct RobotsTool: Tool {
    let name: ToolName = "robots"
    let summary = "Checks robots.txt for errors and lists the paths that it disallows."
    let inputSchema = InvestigatedHost.inputSchema

    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String,
        certainty: Certainty = .measured, cwe: String? = nil
    ) -> Rule {
        Rule(
            id: "robots.\(id)", severity: severity, certainty: certainty, title: title, description: description,
            remediation: remediation, cwe: cwe)
    }

    private static let unavailable = rule(
        "unavailable", .high, "The server returns an error for robots.txt",
        "Crawlers then keep away from the whole site (RFC 9309, section 2.3.1.4), and search engines drop it in the end.",
        "Serve robots.txt, or return 404.")
    private static let noText = rule(
        "no-text", .low, "A page in place of robots.txt",
        "The server returns a page for every URL; crawlers find no rules in it.",
        "Add a robots.txt, or return 404.")
    private static let unknownField = rule(
        "unknown-field", .medium, "A line that crawlers skip",
        "The field is misspelt or unknown, so that what the line should allow or forbid does not hold.",
        "Correct the fields of robots.txt: User-agent, Allow, Disallow, Sitemap.", certainty: .likely)
    private static let withoutAgent = rule(
        "rule-without-agent", .medium, "A rule without a User-agent",
        "Rules before the first User-agent belong to no crawler and are skipped.", "Put User-agent: * above the rules.")
    private static let relativePath = rule(
        "relative-path", .medium, "A path that matches nothing",
        "Every path of a request begins with a slash, so this rule never matches.",
        "Begin the paths of robots.txt with /.")
    private static let hidesSite = rule(
        "hides-site", .medium, "The whole site is hidden from search engines",
        "That is how sites are kept back until they open, and is often left so by mistake.",
        "Remove Disallow: / for all crawlers, unless the site should not be indexed.", certainty: .likely)
    private static let reveals = rule(
        "reveals", .low, "robots.txt reveals sensitive paths",
        "The file is public, and attackers read it to find such paths.",
        "Protect internal paths with a login, and omit them from robots.txt.", certainty: .likely, cwe: "CWE-200")

    /// Parts of paths that nobody names who has nothing there.
    private static let telling: Set<Substring> = [
        ".env", ".git", ".svn", "adminer", "confidential", "credentials", "database", "db", "internal", "intranet",
        "logs",
        "passwords", "phpmyadmin", "private", "secret", "secrets", "sql", "staging",
    ]

    private static func isTelling(_ name: Substring) -> Bool {
        telling.contains(name) || name.hasPrefix("backup") || name.hasPrefix("dump")
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let start = try await context.startPageIfReachable(arguments) else { return .nothingToDo(name) }
        let (site, limits) = (start.url.endpoint, context.limits)
        let place = "\(site)/robots.txt"
        var evidence = Evidence(tool: name, headline: "no robots.txt", coverage: Coverage(examined: 1, seen: 1))
        guard let url = try? EgressURL(place), let page = try await context.answers(of: [url])[0] else {
            throw AgentError.unreachable(place, reason: "no answer")
        }
        func found(_ rule: Rule, _ text: String) {
            evidence.setFindings(
                [WebTool.finding(rule, at: place, evidence: text, limits: limits)], limit: limits.findingsPerTool)
        }
        if page.status >= 500 { found(Self.unavailable, "answers \(page.status)") }
        if page.status == 200, page.mediaType.contains("html") { found(Self.noText, "Content-Type: \(page.mediaType)") }
        guard let file = try await context.robots(of: site) else { return evidence }
        return examine(file, at: place, limits)
    }

    private func examine(_ file: RobotsFile, at place: String, _ limits: Limits) -> Evidence {
        var findings: [Finding] = []
        func found(_ rule: Rule, _ line: Int, _ text: String) {
            var finding = WebTool.finding(rule, at: place, evidence: text, limits: limits)
            finding.location.line = line
            findings.append(finding)
        }
        for fault in file.faults {
            switch fault.kind {
            case .unknownField: found(Self.unknownField, fault.line, fault.text)
            case .ruleWithoutAgent: found(Self.withoutAgent, fault.line, fault.text)
            case .relativePath: found(Self.relativePath, fault.line, fault.text)
            }
        }
        if !file.allows("/", for: "*"), let rule = file.rules(for: "*").first(where: { $0.pattern == "/" }) {
            found(Self.hidesSite, rule.line, "Disallow: /")
        }
        let hidden = file.groups.flatMap { group in
            group.rules.filter { !$0.allows && !$0.pattern.isEmpty }.map { (rule: $0, agents: group.agents) }
        }
        var told: Set<String> = []
        for (rule, _) in hidden where told.insert(rule.pattern).inserted {
            let names = rule.pattern.lowercased().split { "/*$?".contains($0) }
            guard names.contains(where: Self.isTelling) else { continue }
            found(Self.reveals, rule.line, "Disallow: \(rule.pattern)")
        }
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline = "\(Grouped.many(hidden.count, "path")) hidden from crawlers"
        if !hidden.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Hidden from crawlers",
                    columns: [.init("Path"), .init("From"), .init("Line", isNumber: true)],
                    rows: hidden.map { rule, agents in
                        let names = agents.map { $0 == "*" ? "all" : $0 }.joined(separator: ", ")
                        return [rule.pattern, names.shortened(toBytes: 80), "\(rule.line)"]
                    }, limit: limits.tableRows)
            ]
        }
        return evidence
    }
}

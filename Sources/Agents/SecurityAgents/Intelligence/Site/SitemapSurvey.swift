import AgentRuntime
import AnalysisKit
import Egress
import WebAgents

/// What was found in the sitemaps of one site. Pure: pages are handed in.
struct SitemapSurvey {
    let site: Endpoint
    let robots: RobotsFile?
    let limits: Limits
    /// Sitemaps that were looked at.
    private(set) var read = 0
    private var pages: [(sitemap: String, entry: Sitemap.Entry)] = []
    private var findings: [Finding] = []
    private var notes: [String] = []
    private var tried = 0

    init(site: Endpoint, robots: RobotsFile?, limits: Limits) {
        (self.site, self.robots, self.limits) = (site, robots, limits)
    }

    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String
    ) -> Rule {
        Rule(
            id: "sitemap.\(id)", severity: severity, certainty: .measured, title: title, description: description,
            remediation: remediation)
    }

    private static let missing = rule(
        "missing", .medium, "A sitemap that does not exist", "Search engines follow robots.txt to it and find nothing.",
        "Correct the addresses of sitemaps in robots.txt.")
    private static let unreadable = rule(
        "unreadable", .medium, "A sitemap that cannot be read", "Search engines skip the whole file.",
        "Have the sitemap written by a program that closes its elements and escapes &.")
    private static let invalid = rule(
        "invalid-entry", .medium, "An entry that is not a URL",
        "Entries must be whole addresses, with their scheme and host.", "Write whole addresses into the sitemap.")
    private static let foreign = rule(
        "foreign-entry", .medium, "Entries of another site",
        "A sitemap speaks for its own scheme, host and port only; others are skipped.",
        "Write the addresses into the sitemap by which the site itself answers.")
    private static let hidden = rule(
        "hidden-entry", .medium, "An entry that robots.txt hides",
        "The sitemap sends crawlers to a page that they may not read.",
        "Remove disallowed pages from the sitemap, or remove the rule from robots.txt.")
    private static let dead = rule(
        "dead-entry", .medium, "A dead sitemap entry",
        "Search engines waste their visits, and trust the map less.",
        "Remove dead pages from the sitemap.")

    private mutating func found(_ rule: Rule, at place: String, line: Int, _ evidence: String) {
        var finding = WebTool.finding(rule, at: place, evidence: evidence, limits: limits)
        finding.location.line = line
        findings.append(finding)
    }
}

// MARK: Reading

extension SitemapSurvey {
    /// The addresses that `robots.txt` gives.
    mutating func addresses(_ named: [(address: String, line: Int)], at place: String) -> [EgressURL] {
        named.prefix(limits.security.sitemaps).compactMap { address, line in
            if let url = try? EgressURL(address) { return url }
            found(Self.invalid, at: place, line: line, "Sitemap: \(address)")
            return nil
        }
    }

    /// - Parameter map: nil where the page is none.
    /// - Returns: the further sitemaps that it names.
    mutating func take(_ map: Sitemap?, _ page: WebPage?, at address: EgressURL) -> [EgressURL] {
        read += 1
        let place = "\(address)"
        guard let page else {
            notes.append("\(place) did not respond.")
            return []
        }
        guard let map else {
            if page.isGone {
                found(Self.missing, at: place, line: 1, "answers \(page.status)")
            } else if page.status != 200 || place.hasSuffix(".gz") {
                notes.append(
                    "\(place) was not read: \(page.status == 200 ? "it is compressed" : "answers \(page.status)").")
            } else {
                found(Self.unreadable, at: place, line: 1, "no urlset or sitemapindex in well-formed XML")
            }
            return []
        }
        if map.omitted > 0 {
            notes.append("\(Grouped.many(map.omitted, "further entry", "further entries")) of \(place) not read.")
        }
        var others: [Endpoint: (first: Sitemap.Entry, count: Int)] = [:]
        for entry in map.entries {
            guard let url = entry.url else {
                found(Self.invalid, at: place, line: entry.line, entry.location)
                continue
            }
            if url.endpoint != address.endpoint {
                others[url.endpoint, default: (entry, 0)].count += 1
            } else if !map.isIndex {
                if let robots, !robots.allows(url.pathAndQuery, for: "*") {
                    found(Self.hidden, at: place, line: entry.line, entry.location)
                } else {
                    pages.append((place, entry))
                }
            }
        }
        for (endpoint, entries) in others {
            let evidence =
                "\(entries.first.location), \(Grouped.many(entries.count, "entry", "entries")) of \(endpoint)"
            found(Self.foreign, at: place, line: entries.first.line, evidence)
        }
        return map.isIndex ? map.entries.compactMap(\.url).filter { $0.endpoint == address.endpoint } : []
    }

    /// Pages to be tried, evenly over all.
    var sample: [Sitemap.Entry] {
        let step = max(1, (pages.count + limits.security.triedEntries - 1) / max(1, limits.security.triedEntries))
        return stride(from: 0, to: pages.count, by: step).map { pages[$0].entry }.filter { entry in
            entry.url.map { robots?.allows($0.pathAndQuery, for: RobotsFile.ownAgent) ?? true } ?? false
        }
    }

    /// - Parameter answers: of the sample, in its order.
    mutating func judge(_ sample: [Sitemap.Entry], _ answers: [WebPage?]) {
        for (entry, answer) in zip(sample, answers) {
            guard let answer else { continue }
            tried += 1
            guard answer.isGone else { continue }
            let place = pages.first { $0.entry.location == entry.location }?.sitemap ?? "\(site)"
            found(Self.dead, at: place, line: entry.line, "\(entry.location) answers \(answer.status)")
        }
    }

    func evidence(_ tool: ToolName, unread: Int) -> Evidence {
        var evidence = Evidence(tool: tool, headline: "no sitemap", coverage: Coverage(examined: 0, seen: 0))
        evidence.notes = notes
        if unread > 0 { evidence.notes.append("\(Grouped.many(unread, "further sitemap")) not read.") }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        guard read > 0 else { return evidence }
        evidence.coverage = Coverage(examined: read, seen: read + unread)
        if unread > 0 { evidence.uncheckedParts = ["\(Grouped.many(unread, "sitemap")) beyond the limit"] }
        evidence.metrics = [Metric("sitemap_pages", "pages in sitemaps", Double(pages.count))]
        evidence.headline =
            "\(Grouped.many(pages.count, "page")) in \(Grouped.many(read, "sitemap")), \(Grouped.count(tried)) of them tried"
        return evidence
    }
}

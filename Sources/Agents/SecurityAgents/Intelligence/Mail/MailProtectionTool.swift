import AgentRuntime
import AnalysisKit

/// How well a domain is protected against mail that only claims to come from it, with a grade.
struct MailProtectionTool: DomainTool {
    let name: ToolName = "mail"
    let summary = "Grades the SPF and DMARC records of a domain."
    var client = DNSClient()

    func examine(_ domain: ExaminedDomain) throws(AgentError) -> Evidence {
        guard domain.exists || domain.hasZone else { return .nothingToDo(name) }
        // Of www.example.org nobody gets mail: there the zone counts.
        let ownExchange = try domain.ask(.mx, of: domain.name).records(.mx)
        let sender = ownExchange.contains { $0.owner == domain.name } ? domain.name : domain.zone
        var judgement = MailJudgement(domain: domain, sender: sender)
        try judgement.judgeSPF()
        try judgement.judgeDMARC()

        let points = max(0, 100 - judgement.problems.reduce(0) { $0 + $1.rule.points })
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 2, seen: 2))
        evidence.setFindings(
            judgement.problems.map {
                WebTool.finding($0.rule.rule, at: $0.place, evidence: $0.evidence, limits: domain.limits)
            }, limit: domain.limits.findingsPerTool)
        evidence.metrics = [Metric("mail_points", "points for mail protection", Double(points), unit: .percent)]
        evidence.headline =
            "protection of \(sender) against forged mail: \(HeadersTool.grade(points)) (\(points) of 100 points)"
        if !judgement.records.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Mail protection", columns: [.init("Name"), .init("Record"), .init("Means")],
                    rows: judgement.records, limit: domain.limits.tableRows)
            ]
        }
        return evidence
    }
}

/// Pure but for the questions to name servers.
private struct MailJudgement {
    let domain: ExaminedDomain
    /// The domain that mail claims to come from.
    let sender: String
    var problems: [(rule: MailRule, place: String, evidence: String)] = []
    /// Name, record, meaning.
    var records: [[String]] = []

    init(domain: ExaminedDomain, sender: String) { (self.domain, self.sender) = (domain, sender) }

    private mutating func found(_ rule: MailRule, at place: String, _ evidence: String) {
        problems.append((rule, place, evidence))
    }

    mutating func judgeSPF() throws(AgentError) {
        let texts = try domain.texts(of: sender, markedBy: SPFRecord.mark)
        guard let text = texts.first else { return found(.noSPF, at: sender, "no TXT record with v=spf1") }
        guard texts.count == 1 else { return found(.severalSPF, at: sender, texts.joined(separator: " | ")) }
        let record = SPFRecord(text)
        guard record.faults.isEmpty else {
            records.append([sender, text, "void"])
            return found(.brokenSPF, at: sender, "'\(record.faults.joined(separator: "', '"))' in \(text)")
        }
        let chain = try SPFChain(record, of: sender, in: domain)
        records.append([sender, text, "\(chain.lookups) of \(SPFChain.permittedLookups) look-ups"])
        if !chain.broken.isEmpty { found(.brokenInclude, at: sender, chain.broken.joined(separator: "; ")) }
        if chain.lookups > SPFChain.permittedLookups {
            found(.tooManyLookups, at: sender, "\(chain.lookups) look-ups: \(text)")
        }
        judge(record.mechanisms, redirects: record.redirect != nil)
    }

    private mutating func judge(_ mechanisms: [SPFRecord.Mechanism], redirects: Bool) {
        if let open = mechanisms.first(where: \.passesAnybody) {
            found(.passesAnybody, at: sender, open.text)
        } else if let end = mechanisms.first(where: { $0.kind == .all }) {
            if end.verdict == .neutral { found(.openEnd, at: sender, end.text) }
        } else if !redirects {
            found(.openEnd, at: sender, "no all at the end")
        }
        if let end = mechanisms.firstIndex(where: { $0.kind == .all }), end + 1 < mechanisms.count {
            found(.afterAll, at: sender, mechanisms[end...].map(\.text).joined(separator: " "))
        }
        if let pointer = mechanisms.first(where: { $0.kind == .ptr }) {
            found(.reverseLookup, at: sender, pointer.text)
        }
    }

    /// The record of the domain itself counts, else the nearest above it.
    mutating func judgeDMARC() throws(AgentError) {
        for name in DNSClient.lineage(of: sender) {
            let place = "_dmarc.\(name)"
            let texts = try domain.texts(of: place, markedBy: DMARCRecord.mark)
            guard let text = texts.first else { continue }
            guard texts.count == 1 else { return found(.severalDMARC, at: place, texts.joined(separator: " | ")) }
            return try judge(DMARCRecord(text), text, of: name, at: place)
        }
        found(.noDMARC, at: "_dmarc.\(sender)", "no TXT record with v=DMARC1")
    }

    private mutating func judge(
        _ record: DMARCRecord, _ text: String, of name: String, at place: String
    ) throws(AgentError) {
        guard record.faults.isEmpty, let policy = record.policy, let below = record.subdomainPolicy else {
            records.append([place, text, "faulty"])
            return found(.brokenDMARC, at: place, "'\(record.faults.joined(separator: "', '"))' in \(text)")
        }
        let own = name == sender ? policy : below
        let meaning =
            switch own {
            case .monitor: "forged mail is delivered"
            case .quarantine: "forged mail is put aside"
            case .reject: "forged mail is refused"
            }
        records.append([place, text, meaning])
        if own == .monitor { found(.onlyMonitors, at: place, text) }
        if name == sender, below < policy { found(.weakSubdomains, at: place, text) }
        if own > .monitor, record.percent < 100 { found(.partial, at: place, text) }
        if record.reportDomains.isEmpty { found(.noReports, at: place, text) }
        for other in Set(record.reportDomains).sorted().prefix(domain.limits.security.dnsHosts)
        where !isOwn(other, of: name) {
            let consent = "\(name)._report._dmarc.\(other)"
            guard let answer = try domain.records(.txt, of: consent) else { continue }
            let agrees = answer.contains { $0.valueText.lowercased().hasPrefix(DMARCRecord.mark) }
            if !agrees { found(.refusedReports, at: place, "no TXT record v=DMARC1 at \(consent)") }
        }
    }

    /// Under the same registered name, as far as the zones tell.
    private func isOwn(_ other: String, of name: String) -> Bool {
        [name, domain.zone].contains { other == $0 || other.hasSuffix(".\($0)") || $0.hasSuffix(".\(other)") }
    }
}

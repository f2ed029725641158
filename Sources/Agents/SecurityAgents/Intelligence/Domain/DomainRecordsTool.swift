import AgentRuntime
import AnalysisKit

/// What name servers say of a domain, and where that leads nowhere.
struct DomainRecordsTool: DomainTool {
    let name: ToolName = "dns"
    let summary = "Reads a domain's address, MX, NS, TXT and CAA records."
    var client = DNSClient()

    func examine(_ domain: ExaminedDomain) throws(AgentError) -> Evidence {
        var examination = Examination(domain: domain)
        try examination.readRecords()
        try examination.checkHosts()
        try examination.checkAuthorities()
        return examination.evidence(name)
    }

    private struct Examination {
        let domain: ExaminedDomain
        var records: [DNSRecord] = []
        var findings: [Finding] = []
        /// Those for the addresses have an answer already.
        var asked = 2
        var answered = 2
        var notes: [String] = []

        init(domain: ExaminedDomain) { self.domain = domain }

        private mutating func found(_ rule: Rule, at place: String, _ evidence: String) {
            findings.append(WebTool.finding(rule, at: place, evidence: evidence, limits: domain.limits))
        }

        /// Nil where no name server has an answer.
        private mutating func ask(_ kind: DNSRecord.Kind, _ name: String) throws(AgentError) -> [DNSRecord]? {
            asked += 1
            guard let answer = try domain.records(kind, of: name) else {
                notes.append("No name server responded for \(kind.text) of \(name).")
                return nil
            }
            answered += 1
            return answer
        }

        mutating func readRecords() throws(AgentError) {
            records = domain.addresses
            // That there is no such name is said without the alias that led there.
            if records.isEmpty { records = try ask(.cname, domain.name) ?? [] }
            if let alias = records.last, alias.kind == .cname {
                found(DomainRules.danglingAlias, at: domain.name, "CNAME \(alias.valueText), which has no address")
            }
            guard domain.exists || !records.isEmpty else {
                throw .unreachable(domain.name, reason: "the domain name does not exist in DNS")
            }
            for owner in domain.name == domain.zone ? [domain.zone] : [domain.name, domain.zone] {
                for kind in [DNSRecord.Kind.mx, .ns, .txt] {
                    let answer = try ask(kind, owner) ?? []
                    records += answer.filter { $0.kind == kind && $0.owner == owner }
                }
            }
        }

        mutating func checkHosts() throws(AgentError) {
            let servers = records.filter { $0.kind == .ns }
            if servers.count == 1 { found(DomainRules.singleNameServer, at: domain.zone, "NS \(servers[0].valueText)") }
            let limit = domain.limits.security.dnsHosts
            let named = records.filter { ($0.kind == .ns || $0.kind == .mx) && !($0.host ?? "").isEmpty }
            for record in named.prefix(limit) {
                let evidence = "\(record.kind.text) \(record.valueText)"
                switch try domain.reachability(of: record.host ?? "") {
                case .reachable, .unknown: break
                case .alias(let target):
                    found(DomainRules.aliasAsHost, at: record.owner, "\(evidence), an alias of \(target)")
                case .withoutAddress:
                    let rule = record.kind == .ns ? DomainRules.danglingNameServer : DomainRules.danglingMailExchange
                    found(rule, at: record.owner, "\(evidence), which has no public address")
                }
            }
            if named.count > limit { notes.append("\(Grouped.many(named.count - limit, "further host")) not checked.") }
        }

        /// The records that are nearest above the name hold for it (RFC 8659, section 3).
        mutating func checkAuthorities() throws(AgentError) {
            for name in DNSClient.lineage(of: domain.name) {
                guard let answer = try ask(.caa, name) else { return }
                let authorities = answer.filter { $0.kind == .caa }
                guard !authorities.isEmpty else { continue }
                records += authorities
                for record in authorities {
                    guard case .authority(_, let tag, _) = record.value, !DomainRules.authorityTags.contains(tag) else {
                        continue
                    }
                    found(DomainRules.unknownTag, at: record.owner, "CAA \(record.valueText)")
                }
                return
            }
            found(DomainRules.noAuthority, at: domain.zone, "no CAA record for \(domain.name) or above it")
        }

        func evidence(_ tool: ToolName) -> Evidence {
            let limits = domain.limits
            var evidence = Evidence(
                tool: tool, headline: "", coverage: Coverage(examined: answered, seen: asked))
            evidence.setFindings(findings, limit: limits.findingsPerTool)
            let addresses = records.count { $0.kind == .a || $0.kind == .aaaa }
            let servers = records.count { $0.kind == .ns }
            let takesMail = records.contains { $0.kind == .mx && $0.host != "" }
            evidence.headline =
                "\(Grouped.many(addresses, "address", "addresses")), \(Grouped.many(servers, "name server")), "
                + (takesMail ? "accepts mail" : "accepts no mail")
            evidence.notes = notes
            evidence.tables = [
                EvidenceTable(
                    title: "DNS records",
                    columns: [
                        .init("Name"), .init("Type"), .init("Value"), .init("TTL, seconds", isNumber: true),
                    ],
                    rows: records.map {
                        [
                            $0.owner, $0.kind.text, $0.valueText.shortened(toBytes: 160),
                            Grouped.count($0.lifetimeSeconds),
                        ]
                    }, limit: limits.tableRows)
            ]
            let services = DomainService.all(in: records)
            if !services.isEmpty {
                evidence.tables.append(
                    EvidenceTable(
                        title: "Services that the domain uses", columns: [.init("Service"), .init("Seen in")],
                        rows: services.map { [$0.name, $0.sign] }, limit: limits.tableRows))
            }
            return evidence
        }
    }
}

import AnalysisKit

/// A service that a domain's records give away: where its mail goes, who serves its zone, what it has proved itself to.
struct DomainService: Sendable, Hashable {
    let name: String
    /// The record that it was seen in.
    let sign: String

    /// By the ends of the names of their hosts.
    private static let hosts = [
        "google.com": "Google Workspace", "googlemail.com": "Google Workspace", "outlook.com": "Microsoft 365",
        "messagingengine.com": "Fastmail", "protonmail.ch": "Proton Mail", "pphosted.com": "Proofpoint",
        "mimecast.com": "Mimecast", "mailgun.org": "Mailgun", "sendgrid.net": "SendGrid", "amazonses.com": "Amazon SES",
        "mcsv.net": "Mailchimp", "mandrillapp.com": "Mandrill", "zendesk.com": "Zendesk",
        "salesforce.com": "Salesforce",
        "googledomains.com": "Google Cloud DNS", "ns.cloudflare.com": "Cloudflare DNS", "azure-dns.com": "Azure DNS",
        "nsone.net": "NS1",
        "domaincontrol.com": "GoDaddy", "registrar-servers.com": "Namecheap", "gandi.net": "Gandi", "ovh.net": "OVH",
    ]

    /// By the beginnings of the texts that they ask for as a proof.
    private static let proofs: [(mark: String, name: String)] = [
        ("google-site-verification=", "Google Search Console"), ("ms=ms", "Microsoft 365"),
        ("atlassian-domain-verification=", "Atlassian"), ("stripe-verification=", "Stripe"),
        ("facebook-domain-verification=", "Meta for Business"), ("apple-domain-verification=", "Apple"),
        ("docusign=", "DocuSign"), ("openai-domain-verification=", "OpenAI"),
        ("adobe-idp-site-verification=", "Adobe"), ("dropbox-domain-verification=", "Dropbox"),
    ]

    /// Each once, in the order of the records.
    static func all(in records: [DNSRecord]) -> [DomainService] {
        var names: Set<String> = []
        return records.flatMap(services).filter { names.insert($0.name).inserted }
    }

    private static func services(in record: DNSRecord) -> [DomainService] {
        switch record.value {
        case .address, .authority: return []
        case .host(let host), .exchange(_, let host):
            return service(at: host).map { [DomainService(name: $0, sign: "\(record.kind.text) \(host)")] } ?? []
        case .text(let text):
            let plain = text.lowercased()
            if plain.hasPrefix("v=spf1") {
                return plain.split(separator: " ").compactMap { term in
                    guard let host = String(term).halves(at: ":")?.1, let name = service(at: host) else { return nil }
                    return DomainService(name: name, sign: "SPF \(term)")
                }
            }
            // The proof itself is nobody's business.
            return proofs.filter { plain.hasPrefix($0.mark) }.map {
                DomainService(name: $0.name, sign: "TXT \($0.mark)…")
            }
        }
    }

    private static func service(at host: String) -> String? {
        // Amazon spreads a zone over names of many domains.
        if host.contains(".awsdns-") { return "Amazon Route 53" }
        let labels = host.split(separator: ".")
        return labels.indices.lazy.compactMap { hosts[labels[$0...].joined(separator: ".")] }.first
    }
}

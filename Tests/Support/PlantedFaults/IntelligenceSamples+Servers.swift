import Foundation
public import LoopbackServer

extension IntelligenceSamples {
    /// A web server for the sites and their registry.
    public static func web() throws -> LoopbackServer {
        func date(inDays days: Double) -> String {
            Date(timeIntervalSinceNow: days * 86_400).formatted(.iso8601.year().month().day())
        }
        let registry = [
            "/rdap/dns.json":
                #"{"version": "1.0", "services": [[["org"], ["https://rdap.invalid/"]], [["example"], ["{site}/rdap/"]]]}"#,
            "/rdap/domain/harbour.example": registration(
                "harbour.example", expires: date(inDays: 5), status: "active",
                servers: ["NS1.HARBOUR.EXAMPLE", "ns9.harbour.example"]),
            "/rdap/domain/lighthouse.example": registration(
                "lighthouse.example", expires: date(inDays: 300), status: "client transfer prohibited",
                servers: ["ns2.post.example", "ns1.post.example"]),
        ]
        return try LoopbackServer { connection, request in
            let host = request["host"] ?? ""
            let path = String(request.target.prefix { $0 != "?" })
            let site = host.hasPrefix("harbour") ? harbour : lighthouse
            let page = registry[path].map { (status: 200, type: "application/rdap+json", body: $0) } ?? site[path]
            let (status, type, body) = page ?? (404, "text/html", "<title>Not found</title>")
            try connection.respond(
                status, headers: ["Content-Type: \(type)", "Server: nginx"],
                body.replacing("{site}", with: "http://\(host)"))
            return .keep
        }
    }

    /// What the registry of `example` says in plain text of a domain that it does not know by RDAP.
    public static func whois(_ question: String) -> String {
        switch question {
        case "example": "% IANA\n\ndomain:  EXAMPLE\nwhois:   127.0.0.1\n"
        case "old.example":
            """
            Domain Name: OLD.EXAMPLE\r
            Registrar: Example Names\r
            Creation Date: 2001-02-03T04:05:06Z\r
            Registry Expiry Date: 2020-02-03\r
            Domain Status: clientHold https://icann.org/epp#clientHold\r
            Domain Status: clientTransferProhibited https://icann.org/epp#clientTransferProhibited\r
            Name Server: NS1.POST.EXAMPLE\r
            Name Server: NS2.POST.EXAMPLE\r
            DNSSEC: unsigned\r
            """
        default: "No match."
        }
    }

    /// The faults of `harbour.example`.
    /// - Parameter site: its address, without a slash at the end.
    public static func planted(site: String) -> Set<Planted> {
        var planted: Set<Planted> = []
        for rule in [
            "dns.dangling-name-server", "dns.alias-as-host", "dns.dangling-mail-exchange", "dns.caa-unknown-tag",
            "spf.broken-include", "spf.pass-all", "spf.after-all", "registration.expiring", "registration.unlocked",
            "registration.name-servers-differ",
        ] {
            planted.insert(Planted(rule, "harbour.example", 1))
        }
        for rule in ["dmarc.monitoring-only", "dmarc.reports-not-accepted"] {
            planted.insert(Planted(rule, "_dmarc.harbour.example", 1))
        }
        for (rule, path, line) in [
            ("site.no-title", "/", 1), ("site.version-revealed", "/", 1), ("site.noindex", "/", 4),
            ("site.foreign-canonical", "/", 5), ("links.dead", "/boats", 3),
            ("robots.rule-without-agent", "/robots.txt", 1), ("robots.unknown-field", "/robots.txt", 3),
            ("robots.relative-path", "/robots.txt", 4), ("robots.reveals", "/robots.txt", 5),
            ("sitemap.missing", "/sitemap-news.xml", 1), ("sitemap.dead-entry", "/sitemap.xml", 4),
            ("sitemap.hidden-entry", "/sitemap.xml", 5), ("sitemap.foreign-entry", "/sitemap.xml", 6),
            ("sitemap.invalid-entry", "/sitemap.xml", 7),
        ] {
            planted.insert(Planted(rule, site + path, line))
        }
        return planted
    }
}

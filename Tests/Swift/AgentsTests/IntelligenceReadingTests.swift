import Egress
import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import SecurityAgents
@testable import WebAgents

@Suite("Public intelligence: reading")
struct IntelligenceReadingTests {
    /// Records of a domain and of its `_dmarc`, and the rules that they break.
    private static let mail: [(spf: [String], dmarc: [String], broken: Set<String>)] = [
        ([], [], ["spf.missing", "dmarc.missing"]),
        (
            ["v=spf1 -all", "v=spf1 mx -all"], ["v=DMARC1; p=none", "v=DMARC1; p=reject"],
            ["spf.several-records", "dmarc.several-records"]
        ),
        (["v=spf1 ipv4:127.0.0.1 -all"], ["v=DMARC1; p=rejct"], ["spf.syntax", "dmarc.syntax"]),
        (
            ["v=spf1 include=_spf.post.example -all"], ["v=DMARC1; p=reject; sp=none; pct=50"],
            ["spf.syntax", "dmarc.weak-subdomains", "dmarc.partial", "dmarc.no-reports"]
        ),
        (
            ["v=spf1 \((10...20).map { "a:sender-number-\($0).example " }.joined())-all"],
            ["v=DMARC1;p=quarantine;rua=mailto:dmarc@reports.case4.example!10m"], ["spf.too-many-lookups"]
        ),
        (
            ["v=spf1 ip4:0.0.0.0/0 ptr -all"], ["v=DMARC1; p=reject; rua=dmarc"],
            ["spf.pass-all", "spf.ptr", "dmarc.syntax"]
        ),
        (["v=spf1 mx"], ["v=DMARC1"], ["spf.open-end", "dmarc.syntax"]),
        (["v=spf1 redirect=circle.example"], ["v=DMARC1; pct=100"], ["spf.too-many-lookups", "dmarc.syntax"]),
        (["v=spf1 a mx ip6:::1 ~all"], ["v=DMARC1; p=none"], ["dmarc.monitoring-only", "dmarc.no-reports"]),
    ]

    @Test("SPF and DMARC are judged as receivers read them")
    func mailProtection() async throws {
        var zone = ["circle.example TXT v=spf1 include:circle.example -all"]
        for (number, records) in Self.mail.enumerated() {
            zone.append("case\(number).example SOA ns.post.example")
            zone += records.spf.map { "case\(number).example TXT \($0)" }
            zone += records.dmarc.map { "_dmarc.case\(number).example TXT \($0)" }
        }
        let server = try LoopbackNameServer(zone.joined(separator: "\n"))
        defer { server.stop() }
        for (number, records) in Self.mail.enumerated() {
            let evidence = try await examine(MailProtectionTool(client: server.client), "case\(number).example")
            #expect(Set(evidence.findings.map(\.rule)) == records.broken, "\(records)")
        }
    }

    @Test("WHOIS is asked where RDAP has no answer")
    func whois() async throws {
        let web = try IntelligenceSamples.web()
        let names = try LoopbackNameServer(IntelligenceSamples.zone)
        let registry = try LoopbackWHOISServer(IntelligenceSamples.whois)
        defer {
            web.stop()
            names.stop()
            registry.stop()
        }
        let tool = RegistrationTool(
            client: names.client, directory: web.url("/nothing"),
            whois: WHOISServer(host: "127.0.0.1", port: registry.port))
        let evidence = try await examine(tool, "www.old.example")
        #expect(evidence.findings.map(\.rule) == ["registration.expired", "registration.on-hold"])
        #expect(evidence.headline == "old.example is registered with Example Names, until 2020-02-03")
        #expect(evidence.tables.first?.columns.last?.name == "According to WHOIS")

        var limits = Limits()
        limits.security.whoisBytes = 20
        await #expect(throws: AgentError.self) { try await examine(tool, "www.old.example", limits: limits) }
    }

    @Test("the certificate of a server is described, and what is wrong with it")
    func certificate() async throws {
        let folder = try TemporaryFolder()
        let server = try TLSServer(in: folder.path, days: 5, key: ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"])
        defer { server.stop() }
        let evidence = try await examine(CertificateTool(), server.url)
        #expect(
            evidence.planted == [
                Planted("certificate.distrusted", server.url, 1), Planted("certificate.expiring", server.url, 1),
            ])
        #expect(evidence.headline.hasPrefix("issued by localhost, valid until 2"))
    }

    @Test("robots.txt is obeyed as RFC 9309 has it: the longest rule decides, and an own group alone")
    func robots() {
        let file = RobotsFile(
            Array(
                """
                User-agent: amas
                User-agent: other
                Disallow: /private

                User-agent: *
                Disallow: /shop
                Allow: /shop/window
                Disallow: /*.pdf$
                Disallow: /a*b/c
                """.utf8))
        #expect(file.faults.isEmpty)
        let everybody = ["/", "/shop/window/1", "/private", "/x.pdf?page=1", "/a/c"]
        let nobody = ["/shop", "/shopping", "/x.pdf", "/aXXb/c/d"]
        for path in everybody { #expect(file.allows(path, for: "*"), "\(path)") }
        for path in nobody { #expect(!file.allows(path, for: "*"), "\(path)") }
        #expect(file.allows("/shop", for: "amas") && !file.allows("/private/1", for: "amas"))
    }

    @Test("software is told apart from its version and from remarks")
    func products() {
        let samples = [
            "Apache/2.4.57 (Debian) PHP/8.2.1": ["Apache 2.4.57", "PHP 8.2.1"], "nginx": ["nginx –"],
            "WordPress 6.4.2": ["WordPress 6.4.2"], "Jekyll v4.3.2": ["Jekyll 4.3.2"],
            "Phusion Passenger 6.0.4": ["Phusion Passenger 6.0.4"], "Drupal 10 (https://www.drupal.org)": ["Drupal 10"],
            "Joomla! - Open Source Content Management": ["Joomla! –"], "": [],
        ]
        for (text, products) in samples {
            #expect(Technology.products(text).map { "\($0.name) \($0.version ?? "–")" } == products)
        }
        #expect(Technology.version(of: "jquery", in: "/lib/jquery@3.7.1/dist/jquery.min.js") == "3.7.1")
        #expect(Technology.version(of: "jquery", in: "/lib/jquery-ui-1.13.2.js") == nil)
    }

    @Test("beyond the limits things are left out, and that is said")
    func limits() async throws {
        let web = try IntelligenceSamples.web()
        let names = try LoopbackNameServer((1...5).map { "many.example TXT \($0)" }.joined(separator: "\n"))
        defer {
            web.stop()
            names.stop()
        }
        var limits = Limits()
        limits.security.dnsRecords = 2
        #expect(try names.client.ask(.txt, of: "many.example", limits: Limits()).records.count == 5)
        #expect(try names.client.ask(.txt, of: "many.example", limits: limits).records.count == 2)

        let site = "http://lighthouse.example:\(web.port)/"
        (limits.security.crawledPages, limits.security.linkedHosts) = (2, 0)
        let links = try await examine(LinksTool(), site, limits: limits)
        #expect(links.notes == ["1 further page of the site not visited."])
        #expect(links.artifacts.first?.content.contains("maps.example") == false)
        limits.security.pageLinks = 1
        #expect(try await examine(LinksTool(), site, limits: limits).notes.isEmpty)

        (limits.security.sitemapEntries, limits.security.triedEntries) = (1, 1)
        let map = try await examine(SitemapTool(), site, limits: limits)
        #expect(map.notes == ["1 further entry of \(site)sitemap.xml not read."])
        #expect(map.headline == "1 page in 1 sitemap, 1 of them tried")
    }
}

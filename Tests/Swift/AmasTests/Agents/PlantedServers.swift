import AgentRuntime
import AnalysisKit
import Foundation
import JSON
import LoopbackServer
import PlantedFaults

/// Servers on loopback to which agents are sent: web sites with a name server and a registry of their own, one that speaks TLS,
/// APIs, metrics and a Prometheus. They run until this is let go of.
final class PlantedServers {
    private let site: LoopbackServer
    private let domains: LoopbackServer
    private let names: LoopbackNameServer
    private let whois: LoopbackWHOISServer
    private let library: LoopbackServer
    private let api: LoopbackServer
    private let receiver: LoopbackServer
    private let metrics: LoopbackServer
    private let tls: TLSServer
    private let prometheus: BinaryProcess
    private let prometheusPort: Int

    /// - Parameter folder: for what the servers write.
    init(in folder: String) throws {
        site = try SecurityFaults.site()
        domains = try IntelligenceSamples.web()
        names = try LoopbackNameServer(IntelligenceSamples.zone)
        whois = try LoopbackWHOISServer(IntelligenceSamples.whois)
        library = try ResearchSamples.library()
        api = try ProbedAPI.serve()
        // Takes whatever comes.
        receiver = try LoopbackServer { connection, _ in
            try connection.respond(200)
            return .keep
        }
        metrics = try LoopbackServer { connection, request in
            let isFaulty = request.target == "/faulty"
            try connection.respond(
                headers: ["Content-Type: \(isFaulty ? "text/html; charset=utf-8" : "text/plain; version=0.0.4")"],
                isFaulty ? MonitoringFaults.served : MonitoringExample.exposition)
            return .keep
        }
        tls = try TLSServer(in: folder, days: 5, key: ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"])
        prometheusPort = try TestPort.next()
        try PlantedWorkspace(folder: folder).add(
            PrometheusSetup.files(scraping: metrics.port, rules: PrometheusSetup.alerts), as: "prometheus")
        prometheus = try BinaryProcess(
            PrometheusSetup.arguments(in: folder + "/prometheus", port: prometheusPort),
            executable: "/usr/bin/prometheus")
    }

    deinit {
        for server in [site, domains, library, api, receiver, metrics] { server.stop() }
        names.stop()
        whois.stop()
        tls.stop()
    }

    /// What a node needs to know to reach them.
    var settings: [String] {
        [
            "egress.allow_private=127.0.0.0/8,::1/128", "egress.allow_http=true",
            "egress.name_servers=127.0.0.1:\(names.port)", "registries.rdap=\(domains.url("/rdap/dns.json"))",
            "registries.whois=127.0.0.1:\(whois.port)",
        ]
    }

    var assignments: [Assignment] { security + intelligence + monitoring + research + others }

    private var security: [Assignment] {
        let certificate = ["tls.certificate-expiring", "tls.certificate-distrusted"].map { Planted($0, tls.url, 1) }
        return [Assignment(agent: "security_expert", target: tls.url, planted: Set(certificate))]
            + ["/bad", "/good"].map(site.url).map {
                Assignment(agent: "security_expert", target: $0, planted: SecurityFaults.planted($0))
            }
    }

    private var intelligence: [Assignment] {
        func site(_ name: String) -> String { "http://\(name).example:\(domains.port)" }
        let expired = ["registration.expired", "registration.on-hold"].map { Planted($0, "old.example", 1) }
        return [
            Assignment(
                agent: "intelligence_gathering", target: site("harbour"),
                planted: IntelligenceSamples.planted(site: site("harbour"))),
            Assignment(agent: "intelligence_gathering", target: site("lighthouse")),
            Assignment(agent: "intelligence_gathering", target: site("old"), planted: Set(expired)),
        ]
    }

    private var monitoring: [Assignment] {
        let address = "http://127.0.0.1:\(prometheusPort)"
        return [
            Assignment(
                agent: "monitoring_agent", target: metrics.url("/faulty"),
                planted: MonitoringFaults.planted(metrics.url("/faulty"))),
            Assignment(agent: "monitoring_agent", target: metrics.url("/metrics")),
            Assignment(agent: "monitoring_agent", target: address, planted: PrometheusSetup.planted(address)),
        ]
    }

    /// Each question has its answer in one passage of one page.
    private var research: [Assignment] {
        let pages = ResearchSamples.pages.keys.sorted()
        let addresses = JSONValue.string(pages.map { library.url($0) }.joined(separator: " "))
        let questions = ResearchSamples.questions.map { question, page, passage in
            Assignment(
                agent: "research_agent", parameters: ["question": .string(question), "pages": addresses],
                planted: [Planted(question, page, passage)]
            ) { result in
                let citation = Self.firstCitation(result)
                return citation.map { [Planted(question, pages[$0.source - 1], $0.passage)] } ?? []
            }
        }
        let unread = ["/gone", "/app"].map { Planted("research.unread-source", library.url($0), 1) }
        let mixed = unread.map(\.path) + [library.url("/bread")]
        return questions + [
            Assignment(
                agent: "research_agent",
                parameters: [
                    "question": "How warm is an oven for bread?", "pages": .string(mixed.joined(separator: " ")),
                ], planted: Set(unread))
        ]
    }

    /// Of the sentence that answers best: `- Steam keeps the crust soft. (1, passage 4)`.
    private static func firstCitation(_ result: AgentResult) -> (source: Int, passage: Int)? {
        let summary = result.artifacts.first { $0.name == "summary.md" }?.content ?? ""
        let sentence = summary.split(separator: "\n").first { $0.hasPrefix("- ") } ?? ""
        let numbers = sentence.split(separator: "(").last?.dropLast().split(separator: ", passage ").map { Int($0) }
        guard let numbers, numbers.count == 2, let source = numbers[0], let passage = numbers[1] else { return nil }
        return (source, passage)
    }

    private var others: [Assignment] {
        let document = api.url("/openapi.yaml")
        let forged = ["receiver.forged", "receiver.unsigned"].map { Planted($0, receiver.url("/hooks"), 1) }
        return [
            Assignment(
                agent: "api_agent", target: document,
                planted: Planted.marked(in: ProbedAPI.document, path: document)
            ) { result in
                // Its document is short on purpose; here the server is what matters.
                Set(result.findings.filter { $0.rule.hasPrefix("api.probe.") }.map(Planted.init))
            },
            Assignment(
                agent: "integration_agent", target: receiver.url("/hooks"),
                parameters: ["platform": "github", "secret": "quiet-harbour-81"], planted: Set(forged)),
        ]
    }

    /// Waits until the Prometheus has seen what there is to see.
    func waitUntilAlarmed() async throws {
        let address = "http://127.0.0.1:\(prometheusPort)/api/v1/alerts"
        let isAlarmed = await TestNodes.eventually {
            let curl = try BinaryProcess(["-s", "-m", "5", address], executable: "/usr/bin/curl")
            _ = await curl.wait()
            return curl.output.contains(#""state":"firing""#)
        }
        guard isAlarmed else { throw TestNodes.Failure(description: "no alert fires: \(prometheus.error)") }
    }
}

import Egress
import JSON
import Logging
import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import SecurityAgents

@Suite("Public intelligence")
struct IntelligenceAgentTests {
    /// Knows all names below `example`: they are this machine.
    static let client: EgressClient = {
        var policy = EgressPolicy()
        policy.userSchemes = [.http, .https]
        policy.allowPrivate = ["127.0.0.0/8", "::1/128"].compactMap { IPRange($0) }
        return EgressClient(policy: policy, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }) { name in
            name.hasSuffix(".example") ? .success([.v4(0x7f00_0001)]) : .failure(.notFound)
        }
    }()

    private func investigate(site name: String) async throws -> (result: AgentResult, site: String) {
        let (web, nameServer) = (try IntelligenceSamples.web(), try LoopbackNameServer(IntelligenceSamples.zone))
        defer {
            web.stop()
            nameServer.stop()
        }
        let folder = try TemporaryFolder()
        var sources = DomainSources()
        sources.nameServers = nameServer.client.nameServers
        sources.registries = web.url("/rdap/dns.json")
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: Self.client)
        let site = "http://\(name):\(web.port)"
        return (try await Agent(.intelligence(sources: sources)).run(AgentInput(target: site), in: context), site)
    }

    @Test("every planted fault of a domain and its site is found where it stands, and nothing else is called one")
    func planted() async throws {
        let (result, site) = try await investigate(site: "harbour.example")
        let score = DetectionScore(
            planted: IntelligenceSamples.planted(site: site), found: Set(result.findings.map(Planted.init)))
        print("intelligence_gathering: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.tools.allSatisfy { $0.ok }, "\(result.tools)")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        for fact in ["WordPress", "jQuery", "3.7.1", "Google Search Console", "Example Names", "2001-02-03"] {
            #expect(result.output.contains(fact), "\(fact)")
        }
    }

    @Test("a well-kept domain gives no finding, and a diagram of its pages")
    func good() async throws {
        let (result, _) = try await investigate(site: "lighthouse.example")
        #expect(result.findings.isEmpty, "\(result.findings)")
        #expect(result.success && result.tools.allSatisfy { $0.ok }, "\(result.tools)")
        #expect(result.output.contains("A (100 of 100 points)"))
        #expect(
            result.artifacts == [
                Artifact(
                    "links.mmd", mediaType: "text/vnd.mermaid",
                    content: """
                        flowchart LR
                            p0["/"]
                            p1["/tower"]
                            p2["/visit?day=sunday"]
                            h0(["maps.example"])
                            p0 --> p1
                            p0 --> p2
                            p1 --> p0
                            p2 --> p1
                            p1 -.-> h0

                        """)
            ])
    }

    @Test("a host that may not be reached is not asked about either")
    func refused() async throws {
        let server = try LoopbackNameServer("inner.example SOA ns.inner.example\ninner.example A 10.1.2.3")
        defer { server.stop() }
        for tool in [DomainRecordsTool(client: server.client), MailProtectionTool(client: server.client)] as [any Tool]
        {
            do {
                _ = try await examine(tool, "inner.example")
                Issue.record("\(tool.name) told of an inner host")
            } catch AgentError.refusedTarget(let place, let reason) {
                #expect(place == "inner.example" && reason.contains("10.1.2.3"))
            }
        }
    }

    @Test(
        "hosts are reached where the name servers say that are asked about them; the machine's own names stay its own")
    func lookup() throws {
        let server = try LoopbackNameServer("a.example CNAME b.example\nb.example A 192.0.2.7\nb.example AAAA ::1")
        defer { server.stop() }
        var sources = DomainSources()
        sources.nameServers = server.client.nameServers
        #expect(sources.hostLookup("a.example") == .success([.v4(0xc000_0207), .v6(high: 0, low: 1)]))
        #expect(sources.hostLookup("c.example") == .failure(.notFound))
        #expect(sources.hostLookup("localhost") == systemHostLookup("localhost"))
    }

    @Test("an alias without a target, a single name server and a missing CAA record are found")
    func dangling() async throws {
        let server = try LoopbackNameServer(
            """
            pier.example SOA ns.pier.example
            pier.example NS ns.pier.example
            ns.pier.example A 127.0.0.1
            shop.pier.example CNAME pier.hosting.example
            """)
        defer { server.stop() }
        let evidence = try await examine(DomainRecordsTool(client: server.client), "shop.pier.example")
        #expect(
            evidence.planted == [
                Planted("dns.dangling-alias", "shop.pier.example", 1),
                Planted("dns.single-name-server", "pier.example", 1), Planted("dns.no-caa", "pier.example", 1),
            ])
        await #expect(throws: AgentError.self) {
            try await examine(DomainRecordsTool(client: server.client), "nowhere.example")
        }
    }
}

/// Runs one tool with the client that knows the names of the samples.
func examine(_ tool: any Tool, _ target: String, limits: Limits = Limits()) async throws -> Evidence {
    let folder = try TemporaryFolder()
    let context = ToolContext(
        workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: IntelligenceAgentTests.client,
        limits: limits)
    return try await tool.run(["target": .string(target)], in: context)
}

extension LoopbackNameServer {
    var client: DNSClient { DNSClient(nameServers: [NameServer("127.0.0.1:\(port)")].compactMap { $0 }) }
}

import JSON
import LoopbackServer
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import SecurityAgents

@Suite("Security review")
struct SecurityAgentTests {
    private func review(
        _ folder: TemporaryFolder, _ target: String, _ parameters: [String: JSONValue] = [:]
    ) async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.security()).run(AgentInput(target: target, parameters: parameters), in: context)
    }

    @Test("a server with a bad certificate, old versions and broken ciphers is told so; its port is what was asked for")
    func tls() async throws {
        let folder = try TemporaryFolder()
        let server = try TLSServer(
            in: folder.path, days: 5, key: ["rsa:1024"], "-cipher", "ALL:@SECLEVEL=0", "-tls1_1")
        defer { server.stop() }
        let evidence = try await run(TLSTool(), ["target": .string(server.url)], in: folder)
        let rules = Set(evidence.findings.map(\.rule))
        #expect(
            rules.isSuperset(of: [
                "tls.certificate-expiring", "tls.certificate-distrusted", "tls.certificate-weak-key", "tls.old-version",
                "tls.no-modern-version",
            ]), "\(rules)")
        #expect(evidence.findings.allSatisfy { $0.location.path == server.url && !$0.evidence.isEmpty })
    }

    @Test("a server as it should be has but its private authority against it")
    func goodTLS() async throws {
        let folder = try TemporaryFolder()
        let server = try TLSServer(in: folder.path, days: 90, key: ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"])
        defer { server.stop() }
        let evidence = try await run(TLSTool(), ["target": .string(server.url)], in: folder)
        #expect(evidence.findings.map(\.rule) == ["tls.certificate-distrusted"])
        #expect(evidence.headline.hasPrefix("TLS 1.3 with TLS_"))
    }

    @Test("of a certificate all is told that is wrong with it, not only the first fault")
    func otherName() async throws {
        let folder = try TemporaryFolder()
        let server = try TLSServer(
            in: folder.path, days: 90, key: ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], names: "DNS:other.test")
        defer { server.stop() }
        for tool in [TLSTool(), CertificateTool()] as [any Tool] {
            let evidence = try await run(tool, ["target": .string(server.url)], in: folder)
            let finding = try #require(evidence.findings.first { $0.rule.hasSuffix("distrusted") })
            #expect(finding.evidence.contains("self-signed") && finding.evidence.contains("mismatch"))
        }
    }

    @Test("headers and cookies are graded by what the page sends")
    func headers() async throws {
        let folder = try TemporaryFolder()
        let server = try SecurityFaults.site()
        defer { server.stop() }
        let good = try await run(HeadersTool(), ["target": .string(server.url("/good"))], in: folder)
        #expect(good.findings.map(\.rule) == ["headers.plain-transport"])
        #expect(good.headline == "security headers: C (60 of 100 points)")
        let bad = try await run(HeadersTool(), ["target": .string(server.url("/bad"))], in: folder)
        let score = DetectionScore(planted: SecurityFaults.planted(server.url("/bad")), found: bad.planted)
        print("security_expert, headers: \(score)")
        #expect(score.isPerfect && bad.headline.contains(": F"), "\(score)")
    }

    @Test("inner services are found only where the task asks for it")
    func ports() async throws {
        let folder = try TemporaryFolder()
        let database = try LoopbackServer { _, _ in .close }
        let closed = try LoopbackServer { _, _ in .close }
        closed.stop()
        defer { database.stop() }
        let tool = PortsTool(services: [(database.port, "a database", .high), (closed.port, "nothing", .high)])
        let asked = try await run(tool, ["target": "http://127.0.0.1:1/", "scan_ports": true], in: folder)
        #expect(asked.findings.map(\.location.path) == ["127.0.0.1:\(database.port)"])
        #expect(try await run(tool, ["target": "http://127.0.0.1:1/"], in: folder).coverage.seen == 0)
    }

    @Test("vulnerable versions are found by the advisories' ranges, in every ecosystem")
    func advisories() async throws {
        let folder = try TemporaryFolder()
        let planted = try folder.write(SecurityFaults.project)
        let findings = try await review(folder, ".", ["advisories": .string(SecurityFaults.advisories)]).findings
        let score = DetectionScore(planted: planted, found: Set(findings.map(Planted.init)))
        print("security_expert, project: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(
            findings.map { "\($0.title) \($0.severity) \($0.certainty) \($0.location.line)" } == [
                "Some_Thing 2.0.0rc1: A-3 high likely 1", "right 4.0.0: A-2 medium possible 3",
                "left 1.2.3: A-1 low likely 2",
            ])
    }
}

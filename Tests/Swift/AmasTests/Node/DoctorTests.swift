import Foundation
import JSON
import Testing

@testable import CLI
@testable import Node

@Suite("amas doctor")
struct DoctorTests {
    private func subjects(_ nodes: TestNodes, _ settings: String..., now: Int = Int(Date.now.timeIntervalSince1970))
        throws -> [String]
    {
        let yaml = try String(contentsOfFile: nodes.file(1), encoding: .utf8)
        let sources = ConfigurationSources(
            yaml: yaml, environment: [:],
            overrides: ["postgres.url=postgresql://u@h/d", "integrations.allow_secret_files=false"] + settings)
        let configuration = try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true })
        return NodeCheckup(configuration: configuration, file: nil, now: now).findings.map(\.subject)
            // How much room there is is the machine's business.
            .filter { $0 != configuration.dataFolder && $0 != "memory" && $0 != "open files" }
    }

    @Test("a node that is set up with care has no finding, and each carelessness has one")
    func node() async throws {
        let nodes = try await TestNodes(1)
        let key = nodes.folder + "/api-key"
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: key)
        #expect(try subjects(nodes) == [])
        #expect(try subjects(nodes, "http.listen=0.0.0.0:80") == ["http.listen"])
        let tls = ["http.tls.certificate=\(nodes.folder)/none", "http.tls.key=\(nodes.folder)/none"]
        #expect(try subjects(nodes, "http.listen=0.0.0.0:80", tls[0], tls[1]) == [])
        #expect(try subjects(nodes, "egress.allow_private=10.0.0.0/8") == ["egress.allow_private"])
        #expect(try subjects(nodes, "egress.allow_http=true") == ["egress.allow_http"])
        #expect(try subjects(nodes, "integrations.allow_secret_files=true") == ["integrations.allow_secret_files"])
        #expect(try subjects(nodes, "postgres.url=") == ["postgres.url"])
        #expect(try subjects(nodes, now: .max / 2) == [nodes.folder + "/certs/node-1.crt"])
        try FileManager.default.setAttributes([.posixPermissions: 0o640], ofItemAtPath: key)
        #expect(try subjects(nodes) == (getegid() == geteuid() ? [] : [key]))
        try Data("short".utf8).write(to: URL(fileURLWithPath: key))
        #expect(try subjects(nodes) == ["http.api_key_file"])
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: key)
        #expect(try subjects(nodes) == [key, "http.api_key_file"])
    }

    @Test("a cluster that nobody but the operator can administer, or that stands on one foot, is told")
    func cluster() {
        func subjects(_ users: JSONValue) -> Int { ClusterCheckup.findings(ofUsers: ["users": users]).count }
        #expect(subjects([["roles": ["user", "admin"], "disabled": false]]) == 0)
        #expect(subjects([["roles": ["admin"], "disabled": true], ["roles": ["manager"], "disabled": false]]) == 1)
        func findings(_ quorum: Bool, _ tolerance: Int64) -> Int {
            ClusterCheckup.findings(
                ofCluster: ["has_quorum": .bool(quorum), "failure_tolerance": .integer(tolerance)]
            ).count
        }
        #expect(findings(true, 1) == 0 && findings(true, 0) == 1 && findings(false, 0) == 1)
        let health: JSONValue = ["components": [["name": "log", "status": "ok"], ["name": "x", "status": "down"]]]
        #expect(ClusterCheckup.findings(ofHealth: health).map(\.subject) == ["x"])
    }

    @Test("without a file and a cluster there is nothing to look at; with a finding the exit code is 3")
    func command() async throws {
        let nodes = try await TestNodes(1)
        let outcome = try await Binary.run(
            "doctor", "--config", nodes.file(1), "--set", "egress.allow_http=true", "-o", "json")
        #expect(outcome.code == 3 && outcome.output.contains("egress.allow_http"), "\(outcome.error)")
        let unreachable = try await Binary.run(
            "doctor", "--config", nodes.file(1), "--set", "postgres.url=postgresql://u:hunter2@127.0.0.1:1/d")
        #expect(unreachable.output.contains("postgres.url: cannot use the database"), "\(unreachable.output)")
        #expect(!unreachable.output.contains("hunter2"))
        #expect(try await Binary.run("doctor").code == 2)
    }
}

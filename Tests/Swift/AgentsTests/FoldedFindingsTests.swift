import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents
@testable import WebAgents

@Suite("Folded and minor findings of deployment files, alerts and API documents")
struct FoldedFindingsTests {
    /// Runs a tool on an application that is large enough for folding.
    private func evidence(_ tool: any Tool, _ files: [String: String], target: String = "shop") async throws -> Evidence
    {
        let folder: TemporaryFolder = try TemporaryFolder()
        for index in 0..<21 { try folder.write("shop/src/m\(index).py", "print(1)\n") }
        for (path, text) in files { try folder.write("shop/\(path)", text) }
        return try await run(AnnotatingTool.wrapping(tool), in: folder, target: target)
    }

    /// A tool, its rule, and a file with one fault on each of its last lines.
    private func example(_ kind: String, faults: Int) -> (tool: any Tool, rule: String, path: String, lines: [String]) {
        switch kind {
        case "actions":
            let head: String = "on: push\njobs:\n  a:\n    runs-on: x\n    steps:"
            return (
                CondensedLintTool(linter: WorkflowTool()), "ci.unpinned-action", ".github/workflows/a.yml",
                [head] + (0..<faults).map { "    - uses: other/a\($0)@v1" }
            )
        case "alerts":
            return (
                AlertRulesTool(), AlertRules.noSeverity.id, "rules.yml",
                ["groups:\n- name: a\n  rules:"] + (0..<faults).map { "  - {alert: A\($0), expr: up == 0}" }
            )
        default:
            return (
                APILintTool(), "api.operation-id.missing", "openapi.yaml",
                ["openapi: 3.0.3\ninfo: {title: Shop, version: '1'}\npaths:"]
                    + (0..<faults).map { "  /p\($0): {get: {responses: {204: {description: Done}}}}" }
            )
        }
    }

    @Test("the fingerprint does not depend on the number of repeats", arguments: ["actions", "alerts", "api"])
    func fingerprints(kind: String) async throws {
        var found: [Finding] = []
        for faults in [6, 5, 2] {
            let (tool, rule, path, lines) = example(kind, faults: faults)
            found += try await evidence(tool, [path: lines.joined(separator: "\n")]).findings.filter { $0.rule == rule }
        }
        #expect(found.count == 3 && Set(found.map(\.fingerprint)).count == 1)
        #expect(found.first?.title.hasSuffix("(and 5 more like it)") == true)
    }

    @Test("a comment suppresses only its own place", arguments: ["actions", "alerts", "api"])
    func comments(kind: String) async throws {
        var (tool, rule, path, lines) = example(kind, faults: 4)
        lines[1] += " # amas:ignore \(rule)"
        let result: Evidence = try await evidence(tool, [path: lines.joined(separator: "\n")])
        #expect(result.findings.filter { $0.rule == rule }.map { $0.title.hasSuffix("(and 2 more like it)") } == [true])
        #expect(result.suppressedIDs.count == 1)
    }

    @Test("an ignored file takes no other file with it", arguments: ["actions", "alerts"])
    func ignoredFiles(kind: String) async throws {
        let (tool, rule, path, lines) = example(kind, faults: 2)
        let (text, other): (String, String) = (lines.joined(separator: "\n"), path.replacing(".yml", with: "2.yml"))
        let result: Evidence = try await evidence(tool, [path: text, other: text, ".amasignore": path])
        #expect(result.findings.filter { $0.rule == rule }.map(\.location.path) == ["shop/\(other)"])
    }

    @Test("an ignored part of an API document takes no other part with it", arguments: ["shop", "shop/openapi.yaml"])
    func ignoredParts(target: String) async throws {
        let (tool, rule, path, lines) = example("api", faults: 2)
        let files: [String: String] = [
            path: ([lines[0], "  /old: {$ref: old.yaml}"] + lines.dropFirst()).joined(separator: "\n"),
            "old.yaml": "get:\n  responses: {204: {description: Done}}\n", ".amasignore": "old.yaml",
        ]
        let found: [Finding] = try await evidence(tool, files, target: target).findings.filter { $0.rule == rule }
        #expect(found.map { $0.title.hasSuffix("(and 1 more like it)") } == [true])
    }

    @Test(
        "root is reported for a shipped image whose base is known to keep it",
        arguments: [
            ("Dockerfile", "debian:13", 1), ("Dockerfile", "docker.io/library/node:22", 1),
            ("Dockerfile", "postgres:17", 0), ("Dockerfile", "grafana/grafana:12.0.0", 0),
            ("Dockerfile.dev", "debian:13", 0), ("ci/Dockerfile", "debian:13", 0),
        ])
    func root(path: String, image: String, count: Int) async throws {
        let result: Evidence = try await evidence(
            CondensedLintTool(linter: DockerfileTool()), [path: "FROM \(image)\n"])
        #expect(result.findings.count { $0.rule == "dockerfile.root" } == count)
    }

    @Test("a Dockerfile that only runs the working copy is minor", arguments: [(".:/app", 0), ("./data:/data", 1)])
    func workingCopy(mount: String, count: Int) async throws {
        let files: [String: String] = [
            "infra/web.Dockerfile": "FROM debian:13\n", "infra/php/Dockerfile": "FROM debian:13\n",
            "compose.php.yaml": "services:\n  a: {build: infra/php, volumes: ['\(mount)']}\n",
            "compose.yaml": "services:\n  a: {build: {dockerfile: ./infra/web.Dockerfile}, volumes: ['\(mount)']}\n",
        ]
        #expect(try await evidence(CondensedLintTool(linter: DockerfileTool()), files).findings.count == count)
    }

    @Test(
        "Compose findings are rated by whose image, which password and what setup it is",
        arguments: [
            ("image: acme/shop-web", []), ("image: acme/proxy", [.medium]),
            ("image: 'a:1', environment: {DB_PASSWORD: postgres}", [.medium]),
            ("image: 'a:1', environment: {DB_USER: till, DB_PASSWORD: till-secret}", [.medium]),
            ("image: 'a:1', environment: {DB_PASSWORD: hunter22}", [.high]),
            ("image: postgres, ports: ['5432:5432'], environment: {DB_PASSWORD: postgres}", []),
            ("image: postgres, environment: {DB_PASSWORD: hunter22}", []),
            ("image: postgres, environment: {DB_PASSWORD: q7Rv" + "X2mKp9Lw}", [.high]), ("image: acme/src", []),
            ("build: ., volumes: ['.:/app'], network_mode: host", []),
        ] as [(String, [Severity])])
    func compose(service: String, severities: [Severity]) async throws {
        let files: [String: String] = ["compose.yaml": "services:\n  a: {\(service)}\n", "Dockerfile": "FROM a:1\n"]
        let result: Evidence = try await evidence(CondensedLintTool(linter: ComposeTool()), files)
        #expect(result.findings.map(\.severity) == severities)
        #expect(result.notes.contains { $0.hasPrefix("Not listed:") })
    }
}

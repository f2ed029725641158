import JSON
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Deployment")
struct DeploymentAgentTests {
    static let linters: [any LintTool] = [DockerfileTool(), ComposeTool(), KubernetesTool(), WorkflowTool()]

    private func analyse(_ folder: TemporaryFolder, _ parameters: [String: JSONValue] = [:]) async throws -> AgentResult
    {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.deployment()).run(AgentInput(target: ".", parameters: parameters), in: context)
    }

    @Test("a folder without anything to deploy is told so, with what was looked for")
    func nothingFound() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", "print(1)\n")
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let result = try await Agent(.deployment()).run(AgentInput(target: "."), in: context)
        let reason = "There is no Dockerfile, compose file, Kubernetes manifest or GitHub workflow."
        #expect(!result.success && result.summary == "Nothing could be examined in `.`. \(reason)")
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let (folder, others) = (try TemporaryFolder(), try TemporaryFolder())
        var planted = try folder.write(DeploymentFaults.shop)
        var found: Set<Planted> = []
        for linter in Self.linters { found.formUnion(try await run(linter, in: folder).planted) }
        for fault in try others.write(DeploymentFaults.others) {
            planted.insert(Planted(fault.rule, "others/\(fault.path)", fault.line))
        }
        for linter in Self.linters {
            for finding in try await run(linter, in: others).findings {
                found.insert(Planted(finding.rule, "others/\(finding.location.path)", finding.location.line))
            }
        }
        let score = DetectionScore(planted: planted, found: found)
        print("deployment_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(planted.count > 110)

        let result = try await analyse(folder)
        #expect(result.success && result.tools.allSatisfy(\.ok), "\(result.tools)")
        #expect(result.findings.first?.rule == "ci.untrusted-checkout")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.summary.contains("6 container images, 3 without a fixed version"), "\(result.summary)")
    }

    @Test("no password is shown, whatever quotes the line on which it stands")
    func masked() async throws {
        let folder = try TemporaryFolder()
        try folder.write(DeploymentFaults.shop)
        for tool in AgentDeclaration.deployment().tools {
            let text = String(describing: try await run(tool, in: folder))
            #expect(!text.contains(DeploymentFaults.password) && !text.contains("aHVudGVyMi1wcm9k"), "\(tool.name)")
        }
    }

    @Test("a shop as careful people deploy it has no findings")
    func clean() async throws {
        let folder = try TemporaryFolder()
        try folder.write(DeploymentExample.shop)
        let result = try await analyse(folder)
        #expect(result.findings.map { "\(Planted($0)): \($0.evidence)" } == [])
        #expect(result.artifacts.map(\.name) == ["rollout.md"])
        #expect(result.tools.filter { !$0.ok }.isEmpty)
    }

    @Test("another agent runs the rules for security only")
    func concerns() async throws {
        let folder = try TemporaryFolder()
        try folder.write(DeploymentFaults.shop)
        let rules = Set(try await run(DockerfileTool(concerns: [.security]), in: folder).findings.map(\.rule))
        #expect(rules.contains("dockerfile.secret") && rules.contains("dockerfile.root"))
        #expect(rules.isDisjoint(with: ["dockerfile.prompt", "dockerfile.package-cache", "dockerfile.shell-form"]))
    }

    @Test("a comment silences one rule for its line and the next, and is counted")
    func ignored() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "Dockerfile",
            "# amas:ignore dockerfile.root\nFROM debian # amas:ignore dockerfile.moving\nCMD [\"true\"]\n")
        let evidence = try await run(AnnotatingTool.wrapping(DockerfileTool()), in: folder)
        #expect(evidence.findings.map(\.rule) == ["dockerfile.moving-image"])
        #expect(evidence.suppressedIDs.count == 1)
    }

    @Test("a folder without anything to deploy gives no evidence, and no success")
    func nothing() async throws {
        let folder = try TemporaryFolder()
        try folder.write("main.py", "print(1)\n")
        try folder.write("data.yaml", "services: 3\nkind: none\n")
        for tool in AgentDeclaration.deployment().tools {
            var evidence = try await run(tool, in: folder)
            #expect(evidence.input?.filesRead == 2)
            evidence.input = nil
            #expect(
                evidence == Evidence(tool: tool.name, headline: "", coverage: Coverage(examined: 0, seen: 0)),
                "\(tool.name)")
        }
        #expect(try await analyse(folder).success == false)
    }

    @Test("files that cannot be read are findings at the line where reading ended, templates are named")
    func malformed() async throws {
        let folder = try TemporaryFolder()
        try folder.write("compose.yaml", "services:\n  web:\n    image: [nginx:1\n  db: }\n")
        try folder.write("k8s/a.yaml", "apiVersion: v1\nkind: Service\n---\nkind: {\n")
        try folder.write(".github/workflows/a.yml", "on: push\non: push\njobs:\n  a:\n    runs-on: ubuntu-24.04\n")
        try folder.write("chart/templates/web.yaml", "apiVersion: v1\nkind: Service\nname: {{ .Values.name }}\n")
        let found = try await run(ComposeTool(), in: folder).planted
        #expect(
            found.map(\.rule) == ["deployment.malformed"]
                && found.allSatisfy { $0.path == "compose.yaml" && $0.line >= 3 })
        let manifests = try await run(KubernetesTool(), in: folder)
        #expect(manifests.findings.map(\.location.path) == ["k8s/a.yaml"])
        #expect(manifests.coverage.examined == 0 && manifests.coverage.seen > 0)
        #expect(manifests.notes == ["1 template not read: render them first, as with `helm template`."])
        #expect(try await run(WorkflowTool(), in: folder).findings.map(\.rule) == ["deployment.malformed"])
    }

    @Test("a file may be cut or damaged anywhere: every linter ends with an answer")
    func damaged() throws {
        var generator = SeededGenerator(seed: 11)
        let interrupt = Interrupt()
        for (path, text) in DeploymentFaults.shop.files.merging(
            DeploymentExample.shop.files, uniquingKeysWith: { first, _ in first })
        {
            let whole = Array(text.utf8)
            for _ in 0..<30 {
                var bytes = Array(whole.prefix(Int.random(in: 0...whole.count, using: &generator)))
                for _ in 0..<3 where !bytes.isEmpty {
                    let place = Int.random(in: 0..<bytes.count, using: &generator)
                    bytes[place] =
                        [0x0A, 0x22, 0x27, 0x5C, 0x7B, 0x3A, 0x2D, 0x24, 0x3E, 0xFF].randomElement(using: &generator)
                        ?? 0
                }
                let tree = SourceTree(name: ".", files: [SourceFile(path: path, bytes: bytes)], skipped: Skipped())
                let sources = Sources(tree: tree, arguments: [:], limits: Limits(), interrupt: interrupt)
                for linter in Self.linters { _ = try linter.examine(sources) }
                for tool in [RolloutTool(), ManifestsTool(), ImagesTool()] as [any SourceTool] {
                    _ = try tool.examine(sources)
                }
            }
        }
    }

    @Test("files that are made to grow while they are read do not")
    func hostile() async throws {
        let folder = try TemporaryFolder()
        let doubling = (1...60).map { "ARG A\($0)=$A\($0 - 1)$A\($0 - 1)\n" }.joined()
        try folder.write("a/Dockerfile", "ARG A0=xxxxxxxx\n" + doubling + "FROM a:$A60\nCMD [\"/a\"]\n")
        try folder.write("b/Dockerfile", "FROM a:1\n" + (0..<4_000).map { "RUN a <<E\($0)\n" }.joined())
        try folder.write("c/Dockerfile", "FROM a:1\nRUN " + String(repeating: "curl a|", count: 4_000) + "cat\n")
        let variables = (0..<1_000).map { "  V\($0): ${{ secrets.S }}\n" }.joined()
        let steps = (0..<1_000).map { "      - run: echo $V\($0)\n        env: {A: b}\n" }.joined()
        try folder.write(
            ".github/workflows/a.yml",
            "on: push\npermissions: {}\nenv:\n\(variables)jobs:\n  a:\n    runs-on: ubuntu-24.04\n    steps:\n\(steps)")
        for linter in Self.linters { #expect(try await run(linter, in: folder).tool == linter.name) }
        let printed = try await run(WorkflowTool(), in: folder)
        #expect(printed.metric("workflows_findings") == 1_000)
    }
}

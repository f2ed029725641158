import OpsAgents
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents
@testable import SecurityAgents

@Suite("Repeated and minor findings")
struct RepeatedFindingsTests {
    @Test("repeats are folded into one finding that names them, unless all findings are wanted")
    func folded() async throws {
        let files = ["requirements.txt": "a\nb\nc\n"]
        let findings = try await examine(DependenciesTool(), files, includesInfo: false).findings
        #expect(findings.map(\.title) == ["a: unpinned version (and 2 more like it)"])
        #expect(findings.first?.description.hasSuffix("Also at requirements.txt:2, requirements.txt:3.") == true)
        #expect(try await examine(DependenciesTool(), files).findings.map(\.severity) == [.medium, .medium, .medium])
    }

    @Test("a suppressed finding does not stand for its repeats")
    func suppressed() async throws {
        let files = ["requirements.txt": "a  # amas:ignore\nb\nc\n"]
        let findings = try await examine(DependenciesTool(), files, includesInfo: false).findings
        #expect(findings.contains { $0.title == "b: unpinned version (and 1 more like it)" })
    }

    @Test("high findings are not folded")
    func severe() async throws {
        let files = ["a.py": "os.system('ls ' + a)\nos.system('rm ' + b)\n"]
        #expect(try await examine(DangerousCallsTool(), files, includesInfo: false).findings.count == 2)
    }

    @Test(
        "a password in a Compose file is rated by its value and by what the file is for",
        arguments: [
            ("compose.yaml", "postgres", .info), ("compose.prod.yaml", "postgres", .medium),
            (".devcontainer/compose.yaml", "postgres", .info), ("compose.yaml", "q7Rv" + "X2mKp9Lw", .high),
        ] as [(String, String, Severity)])
    func passwords(path: String, password: String, severity: Severity) async throws {
        let text = "services:\n  db:\n    image: postgres:17\n    environment:\n      POSTGRES_PASSWORD: \(password)\n"
        let tool = DeploymentReviewTool(linter: ComposeTool(concerns: [.security]))
        let findings = try await examine(tool, [path: text]).findings
        #expect(findings.filter { $0.rule == "compose.secret" }.map(\.severity) == [severity])
    }

    @Test(
        "a published database port matters in a Compose file that is deployed",
        arguments: [("", .info), ("    restart: always\n", .medium)] as [(String, Severity)])
    func stores(policy: String, severity: Severity) async throws {
        let text = "services:\n  db:\n    image: redis:7\n    ports: ['6379:6379']\n\(policy)"
        let tool = DeploymentReviewTool(linter: ComposeTool(concerns: [.security]))
        let findings = try await examine(tool, ["compose.yaml": text]).findings
        #expect(findings.filter { $0.rule == "compose.open-store" }.map(\.severity) == [severity])
    }

    @Test("unpinned actions are one finding of medium severity")
    func actions() async throws {
        let text = """
            on: push
            permissions: {}
            jobs:
              a:
                runs-on: ubuntu-24.04
                steps:
                  - uses: one/a@v1
                  - uses: two/b@master
            """
        let tool = DeploymentReviewTool(linter: WorkflowTool(concerns: [.security]))
        let findings = try await examine(tool, [".github/workflows/ci.yml": text], includesInfo: false).findings
        #expect(findings.map { "\($0.severity) \($0.location.line)" } == ["medium 8"])
    }

    @Test(
        "in a large target, complexity is informational up to twice the default limit",
        arguments: [(20, .info), (35, .low), (50, .medium)] as [(Int, Severity)])
    func complexity(branches: Int, severity: Severity) async throws {
        let text = "def f(a):\n" + (0..<branches).map { "    if a == \($0): g()\n" }.joined()
        var limits = Limits()
        limits.code.smallTargetFiles = 0
        #expect(
            try await examine(FunctionsTool(), ["a.py": text], limits: limits).findings.map(\.severity) == [severity])
    }

    @Test(
        "copies for another version, platform or package are informational",
        arguments: [("b.js", .low), ("v2/a.js", .info), ("a_windows.js", .info), ("web/a.js", .info)]
            as [(String, Severity)])
    func copies(path: String, severity: Severity) async throws {
        let code = (0..<30).map { "if (a\($0) > b) { call\($0)(a, b); }\n" }.joined()
        let files = ["a.js": code, path: code, "web/package.json": "{}"]
        #expect(try await examine(DuplicationTool(), files).findings.map(\.severity) == [severity])
    }
}

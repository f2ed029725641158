import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Safe deployment files")
struct DeploymentPrecisionTests {
    private func findings(_ rule: String, _ files: [String: String], tool: any Tool = KubernetesTool()) async throws
        -> [Finding]
    {
        let folder: TemporaryFolder = try TemporaryFolder()
        for (path, text) in files { try folder.write(path, text) }
        return try await run(tool, in: folder).findings.filter { $0.rule == rule }
    }

    private func workload(_ kind: String = "Deployment", pod: String = "") -> String {
        """
        apiVersion: apps/v1
        kind: \(kind)
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {\(pod)containers: [{name: web, image: "web:1"}]}

        """
    }

    @Test(
        "a URL with a sample password for localhost is no credential",
        arguments: [("user:pass@localhost:5432", 0), ("shop:k8Tq2xv9Lm@localhost", 1), ("shop:k8Tq2xv9Lm@db", 1)])
    func sampleAddress(address: String, count: Int) async throws {
        let files: [String: String] = ["Dockerfile": "FROM node:22\nENV DATABASE_URL=postgresql://\(address)/shop\n"]
        #expect(try await findings("dockerfile.secret", files, tool: DockerfileTool()).count == count)
        let workflow: String =
            "on: push\nenv:\n  DATABASE_URL: postgresql://\(address)/shop\njobs: {a: {runs-on: x, steps: [{run: make}]}}\n"
        #expect(
            try await findings("ci.secret", [".github/workflows/a.yml": workflow], tool: WorkflowTool()).count == count)
    }

    @Test(
        "build environments may run as root",
        arguments: [("Dockerfile", 1), (".devcontainer/Dockerfile", 0), ("packaging/rpm/Dockerfile", 0)])
    func buildEnvironment(path: String, count: Int) async throws {
        #expect(
            try await findings("dockerfile.root", [path: "FROM debian:13\n"], tool: DockerfileTool()).count == count)
    }

    @Test(
        "a password for development is a minor finding",
        arguments: [("shop/deploy", Severity.high), ("shop/dev", .low), ("shop/test-setups/db", .low), ("dev", .high)])
    func development(directory: String, severity: Severity) async throws {
        let text: String = "services:\n  db: {image: 'db:1', environment: {DB_PASSWORD: hunter22}}\n"
        let found: [Finding] = try await findings(
            "compose.secret", ["\(directory)/compose.yaml": text], tool: ComposeTool())
        #expect(found.map(\.severity) == [severity])
    }

    @Test("pip accepts an abbreviated option", arguments: [("", 1), ("--no-cache ", 0), ("--no-cache-dir ", 0)])
    func pipCache(option: String, count: Int) async throws {
        let files: [String: String] = ["Dockerfile": "FROM python:3.13\nRUN pip install \(option)flask==3.1.0\n"]
        #expect(try await findings("dockerfile.package-cache", files, tool: DockerfileTool()).count == count)
    }

    @Test("a memory limit is missing only beside services that have one", arguments: [("", 0), (", mem_limit: 1g", 1)])
    func memoryLimit(limit: String, count: Int) async throws {
        let files: [String: String] = ["compose.yaml": "services:\n  a: {image: 'a:1'}\n  b: {image: 'b:1'\(limit)}\n"]
        #expect(try await findings("compose.no-memory-limit", files, tool: ComposeTool()).count == count)
    }

    @Test(
        "a Secret is reported only if it holds a credential",
        arguments: [
            ("LOG_LEVEL: debug", false), ("region: eu-west-1", false), ("public.key: abcdef", false),
            ("app.ini: \"[dates]\\nzone = UTC\"", false),
            ("sources.json: '{\"name\": \"a\", \"access\": \"proxy\"}'", false),
            ("password: hunter22", true), ("key: hunter22", true), ("app.ini: \"[db]\\npassword = hunter22\"", true),
            ("a.json: '{\"user\": \"a\", \"token\": \"hunter22\"}'", true),
        ])
    func secrets(member: String, isReported: Bool) async throws {
        let text: String = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData:\n  \(member)\n"
        #expect(try await findings("kubernetes.secret-in-file", ["a.yaml": text]).count == (isReported ? 1 : 0))
    }

    @Test(
        "a Service may select the pods of an operator",
        arguments: [
            ("tier: store", false), ("cluster: orders", false), ("app: database", false),
            ("db.example.org/role: primary", false), ("app: wbe", true),
        ])
    func operatorPods(selector: String, isReported: Bool) async throws {
        let files: [String: String] = [
            "web.yaml": workload(),
            "db.yaml":
                "{apiVersion: db.example.org/v1, kind: Database, metadata: {name: orders}, spec: {podLabels: {tier: store}}}",
            "service.yaml": "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {selector: {\(selector)}}}",
        ]
        #expect(try await findings("kubernetes.selects-nothing", files).count == (isReported ? 1 : 0))
    }

    @Test(
        "access to the node is expected of a node agent",
        arguments: [("DaemonSet", Severity.info), ("Deployment", .high)])
    func nodeAgents(kind: String, severity: Severity) async throws {
        let files: [String: String] = ["a.yaml": workload(kind, pod: "hostPID: true, ")]
        #expect(try await findings("kubernetes.host-namespace", files).map(\.severity) == [severity])
    }

    @Test("a template outside a chart is not malformed")
    func templates() async throws {
        let text: String = "apiVersion: v1\nkind: Service\n{% if named %}\nmetadata: {{ metadata }}\n{% endif %}\n"
        #expect(try await findings("deployment.malformed", ["a.yaml": text]).isEmpty)
    }

    @Test(
        "of an SSH directory only the keys are secret",
        arguments: [(".ssh/known_hosts", 0), (".ssh/id_rsa", 1), (".ssh/", 1)])
    func copiedFiles(path: String, count: Int) async throws {
        let files: [String: String] = ["Dockerfile": "FROM debian:12\nCOPY \(path) /a/\n"]
        #expect(try await findings("dockerfile.secret-file", files, tool: DockerfileTool()).count == count)
    }

    @Test(
        "what a Compose service is meant to do is not urgent",
        arguments: [
            ("image: 'a:1', environment: ['DB_PASSWORD=${DB_PASSWORD:?Variable not set}']", false),
            ("image: 'a:1', environment: [API_KEY=API_KEY_VALUE]", false),
            ("image: 'a:1', cap_add: [NET_ADMIN]", false),
            ("image: 'a:1', cap_add: [NET_ADMIN], network_mode: host", true), ("image: 'a:1', pid: host", true),
            ("image: 'prom/node-exporter:1', pid: host", false),
        ])
    func compose(service: String, isUrgent: Bool) async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write("compose.yaml", "services:\n  a: {\(service)}\n")
        #expect(try await run(ComposeTool(), in: folder).findings.contains { $0.severity <= .high } == isUrgent)
    }

    @Test("a wildcard role is rated by its API groups", arguments: [("*", Severity.high), ("db.example.org", .low)])
    func roles(group: String, severity: Severity) async throws {
        let text: String =
            "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, "
            + "rules: [{apiGroups: ['\(group)'], resources: ['*'], verbs: ['*']}]}"
        #expect(try await findings("kubernetes.wildcard-role", ["a.yaml": text]).map(\.severity) == [severity])
    }

    @Test(
        "a workload without selector and labels is a patch", arguments: [("", 0), ("metadata: {labels: {a: b}}, ", 1)])
    func patches(labels: String, count: Int) async throws {
        let text: String =
            "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, "
            + "spec: {template: {\(labels)spec: {containers: [{name: a, image: 'a:1'}]}}}}"
        #expect(try await findings("kubernetes.selector", ["a.yaml": text]).count == count)
    }

    @Test("only the data of a workflow's own events can be injected", arguments: [("push", 0), ("issue_comment", 1)])
    func injection(trigger: String, count: Int) async throws {
        let text: String =
            "on: \(trigger)\njobs: {a: {runs-on: x, steps: [{run: 'echo ${{ github.event.issue.title }}'}]}}\n"
        #expect(
            try await findings("ci.script-injection", [".github/workflows/a.yml": text], tool: WorkflowTool()).count
                == count)
    }

    @Test(
        "disabled verification is rated by where the data comes from",
        arguments: [
            ("curl -k https://localhost:8443/", []), ("curl -k https://example.org/a", [.high]),
            ("apk add --allow-untrusted driver.apk", [.medium]),
        ] as [(String, [Severity])])
    func verification(command: String, severities: [Severity]) async throws {
        let files: [String: String] = ["Dockerfile": "FROM alpine:3\nRUN \(command)\n"]
        #expect(
            try await findings("dockerfile.unverified-server", files, tool: DockerfileTool()).map(\.severity)
                == severities)
    }

    @Test("the password of a workflow's own database is no credential")
    func serviceContainers() async throws {
        let text: String =
            "on: push\nenv:\n  URL: postgresql://shop:k8Tq2xv9Lm@localhost/shop\n"
            + "jobs: {a: {runs-on: x, services: {db: {image: 'postgres:17'}}, steps: [{run: make}]}}\n"
        #expect(try await findings("ci.secret", [".github/workflows/a.yml": text], tool: WorkflowTool()).isEmpty)
    }

    @Test("a filter fixes the name of a branch", arguments: [("main", 0), ("'fix/*'", 1)])
    func branchFilter(branch: String, count: Int) async throws {
        let text: String =
            "on: {workflow_run: {workflows: [a], branches: [\(branch)]}}\n"
            + "jobs: {a: {runs-on: x, steps: [{run: 'echo ${{ github.event.workflow_run.head_branch }}'}]}}\n"
        #expect(
            try await findings("ci.script-injection", [".github/workflows/a.yml": text], tool: WorkflowTool()).count
                == count)
    }

    @Test("a chart's Service may select the pods of a template", arguments: [("chart/templates", 0), ("plain", 1)])
    func chartServices(directory: String, count: Int) async throws {
        let service: String = "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {selector: {app: cart}}}"
        let files: [String: String] = ["web.yaml": workload(), "\(directory)/service.yaml": service]
        #expect(try await findings("kubernetes.selects-nothing", files).count == count)
    }

    @Test(
        "a start command may hand over to a server that drops root",
        arguments: [("cron && exec apache2 -D FOREGROUND", 0), ("cron && shop", 1)])
    func startCommands(command: String, count: Int) async throws {
        for rule in ["dockerfile.shell-form", "dockerfile.root"] {
            let files: [String: String] = ["Dockerfile": "FROM debian:13\nCMD \(command)\n"]
            #expect(try await findings(rule, files, tool: DockerfileTool()).count == count)
        }
    }

    @Test("an image that Skaffold builds needs no tag")
    func builtImages() async throws {
        var files: [String: String] = ["a.yaml": workload().replacing("web:1", with: "web")]
        #expect(try await findings("kubernetes.moving-image", files).count == 1)
        files["skaffold.yaml"] = "{apiVersion: skaffold/v3, kind: Config, build: {artifacts: [{image: web}]}}"
        #expect(try await findings("kubernetes.moving-image", files).isEmpty)
    }
}

import JSON
import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Deployment: rollout and generated manifests")
struct DeploymentManifestsTests {
    /// Writes artifacts beside each other and lints them as anybody's manifests.
    private func findings(in evidence: Evidence) async throws -> [String] {
        let folder = try TemporaryFolder()
        for artifact in evidence.artifacts { try folder.write("k8s/\(artifact.name)", artifact.content) }
        return try await run(KubernetesTool(), in: folder).findings.map { "\(Planted($0)): \($0.evidence)" }
    }

    private func kinds(_ artifact: Artifact?) throws -> [String] {
        let content = try #require(artifact).content
        return try DocumentNode.read(Array(content.utf8), named: "a", limits: Limits()).compactMap { $0["kind"]?.text }
    }

    private static let all = [
        "Deployment", "Service", "PodDisruptionBudget", "HorizontalPodAutoscaler", "NetworkPolicy",
    ]

    @Test("a Dockerfile becomes five objects that pass the linter")
    func fromDockerfile() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "shop_API/Dockerfile",
            """
            FROM python:3.13
            USER 4242
            EXPOSE 80 9090/tcp
            HEALTHCHECK CMD curl -f http://localhost:80/healthz || exit 1
            CMD ["python", "-m", "shop"]
            """)
        let arguments: JSONValue = ["target": ".", "image": "registry.example.org:5000/shop:2.3", "replicas": 3]
        let evidence = try await run(ManifestsTool(), arguments, in: folder)
        let artifact = try #require(evidence.artifacts.first)
        #expect(artifact.name == "shop.yaml")
        #expect(try kinds(artifact) == Self.all)
        for text in [
            "image: registry.example.org:5000/shop:2.3", "runAsUser: 4242", "path: /healthz", "minReplicas: 3",
            "containerPort: 80", "net.ipv4.ip_unprivileged_port_start",
        ] {
            #expect(artifact.content.contains(text), "\(text)")
        }
        #expect(!artifact.content.contains("!!"))
        #expect(try await findings(in: evidence) == [])
    }

    @Test("compose services become manifests, their passwords references to a Secret; what keeps data is named")
    func fromCompose() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "compose.yaml",
            """
            services:
              web:
                image: example/web:1.2
                command: serve --port 8080 "a b"
                ports: ["53:53/udp", "53:53", "80:8080"]
                environment: {DB_PASSWORD: hunter2-prod, DEBUG: "no", LEVEL: 5, REGION: "${REGION}"}
                deploy: {resources: {limits: {memory: 300M}}}
              queue:
                build: .
                expose: [7000]
              db:
                image: postgres:17
                volumes: ["data:/var/lib/postgresql/data"]
            volumes: {data: {}}
            """)
        let evidence = try await run(ManifestsTool(), in: folder)
        #expect(evidence.artifacts.map(\.name) == ["web.yaml", "queue.yaml"])
        #expect(evidence.notes.map { $0.contains("for db: it keeps data in /var/lib/postgresql/data") } == [true])
        let web = try #require(evidence.artifacts.first).content
        #expect(
            web.hasPrefix(
                "# Made from compose.yaml, service web.\n# Needs a Secret web-secrets with DB_PASSWORD, REGION.\n"))
        #expect(!web.contains("hunter2") && web.contains("value: \"no\"") && web.contains("value: \"5\""))
        #expect(web.contains("- a b") && web.contains("memory: 300Mi"))
        #expect(web.contains("name: udp-53\n          containerPort: 53\n          protocol: UDP"))
        #expect(evidence.artifacts.last?.content.contains("podSelector: {}") ?? false)
        #expect(try await findings(in: evidence) == [])
    }

    @Test("a bare Deployment is completed, and gets the companions that it lacks")
    func completed() async throws {
        let folder = try TemporaryFolder()
        let deployment = """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web, namespace: shop, annotations: {owner: team-a}}
            spec:
              replicas: 4
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec:
                  initContainers: [{name: first, image: "busybox:1.37"}]
                  containers:
                    - name: web
                      image: example/web:1.2
                      ports: [{containerPort: 53, protocol: UDP}, {containerPort: 8080}]
                      resources: {requests: {memory: 1Gi}}
                      volumeMounts: [{name: settings, mountPath: /etc/web}]
                  volumes: [{name: settings, configMap: {name: web, defaultMode: 0444}}]
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: web, namespace: shop}
            spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
            """
        try folder.write("k8s/web.yaml", deployment)
        let evidence = try await run(ManifestsTool(), in: folder)
        let artifact = try #require(evidence.artifacts.first, "\(evidence.notes)")
        #expect(try kinds(artifact) == Self.all.filter { $0 != "Service" })
        for text in ["owner: team-a", "minReplicas: 4", "defaultMode: 292", "port: 8080\n          periodSeconds"] {
            #expect(artifact.content.contains(text), "\(text)")
        }
        #expect(try await findings(in: evidence) == [])
        // Nothing is left to do once it is in place.
        let documents = deployment.split(separator: "---\n").dropFirst().joined()
        try folder.write("k8s/web.yaml", artifact.content + "---\n" + documents)
        #expect(try await run(KubernetesTool(), in: folder).findings.isEmpty)
        #expect(try await run(ManifestsTool(), in: folder).artifacts.isEmpty)
    }

    @Test("what only its owner can settle is said instead of generated")
    func refused() async throws {
        let folder = try TemporaryFolder()
        try folder.write(DeploymentFaults.shop)
        let evidence = try await run(ManifestsTool(), in: folder)
        #expect(evidence.artifacts.isEmpty)
        #expect(evidence.notes.contains { $0.contains("for worker until") && $0.contains("A privileged container") })
    }

    @Test(
        "the rollout strategy follows from what the manifests show",
        arguments: [
            ("kind: DaemonSet", "", "", "node by node"),
            ("kind: StatefulSet", "", "", "one pod first"),
            ("kind: Deployment", "volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]", "", "stop, then start"),
            ("kind: Deployment", "", "", "rolling"),
            ("kind: Deployment", "", "nginx", "canary"),
            ("kind: Deployment", "", "haproxy", "rolling"),
            ("kind: Deployment", "", "sessions", "blue-green"),
            ("kind: Deployment", "unready", "nginx", "rolling, slowly"),
        ])
    func strategies(kind: String, pod: String, entrance: String, expected: String) async throws {
        let folder = try TemporaryFolder()
        let probe = pod == "unready" ? "" : ", readinessProbe: {tcpSocket: {port: 80}}"
        let service = entrance == "sessions" ? "sessionAffinity: ClientIP" : "type: ClusterIP"
        try folder.write(
            "a.yaml",
            """
            apiVersion: apps/v1
            \(kind)
            metadata: {name: web, namespace: shop}
            spec:
              replicas: 3
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec:
                  containers: [{name: web, image: "web:1"\(probe)}]
                  \(pod == "unready" ? "" : pod)
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: front}
            spec:
              selector: {app: web}
              \(service)
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: front}
            spec:
              ingressClassName: \(entrance.isEmpty ? "none" : entrance)
              rules: [{http: {paths: [{backend: {service: {name: front, port: {number: 80}}}}]}}]
            """)
        let evidence = try await run(RolloutTool(), in: folder)
        #expect(evidence.tables.first?.rows.map { $0[1] } == [expected])
        let runbook = try #require(evidence.artifacts.first).content
        #expect(runbook.contains("\(expected)") && runbook.contains("/web -n shop`"))
    }

    @Test("objects and applications beyond the limits are counted and named")
    func bounds() async throws {
        let folder = try TemporaryFolder()
        let names = ["a", "b", "c"]
        try folder.write(
            "all.yaml",
            names.map { "apiVersion: v1\nkind: Namespace\nmetadata: {name: \($0)}\n" }.joined(separator: "---\n"))
        var limits = Limits()
        limits.ops.kubernetesObjects = 3
        #expect(try await run(KubernetesTool(), in: folder, limits: limits).notes == [])
        limits.ops.kubernetesObjects = 2
        #expect(
            try await run(KubernetesTool(), in: folder, limits: limits).notes
                == ["1 Kubernetes object beyond the limit not read."])

        let long = try TemporaryFolder()
        try long.write("Dockerfile", "FROM scratch\nCMD [\"/a\"]\nUSER 1\n")
        limits.ops.dockerfileInstructions = 3
        #expect(try await run(DockerfileTool(), in: long, limits: limits).coverage.share == 1)
        limits.ops.dockerfileInstructions = 2
        let unread = try await run(DockerfileTool(), in: long, limits: limits)
        #expect(
            unread.coverage.examined == 0 && unread.notes == ["Dockerfile not read: it has more than 2 instructions."])

        let other = try TemporaryFolder()
        try other.write("compose.yaml", "services:\n" + names.map { "  \($0): {image: \"\($0):1\"}\n" }.joined())
        limits.ops.generatedApplications = 3
        #expect(try await run(ManifestsTool(), in: other, limits: limits).notes == [])
        limits.ops.generatedApplications = 2
        let cut = try await run(ManifestsTool(), in: other, limits: limits)
        #expect(cut.artifacts.count == 2 && cut.notes == ["Beyond the limit, and so without generated manifests: c."])
    }
}

@Suite("Deployment: reading")
struct DeploymentReadingTests {
    @Test("commands are split as a shell splits them")
    func shell() {
        let text =
            "set -e; A=1 sudo -E apt-get \\\n install -qy 'a b' | tee log && echo \"x;y\" > out # end\n(cd /x) || true 2>/dev/null"
        let commands = ShellScript(text, line: 7).commands
        #expect(commands.map(\.program) == ["set", "apt-get", "tee", "echo", "cd", "true"])
        #expect(commands.map(\.line) == [7, 7, 8, 8, 9, 9])
        #expect(
            commands[1].arguments == ["install", "-qy", "a b"] && commands[1].has("y") && !commands[1].has("f", "--yes")
        )
        #expect(commands.map(\.isPipedOn) == [false, true, false, false, false, false])
        #expect(commands.map(\.isRedirected) == [false, false, false, true, false, false])
    }

    @Test("instructions are read over comments, here-documents and another escape")
    func dockerfile() {
        let text = """
            # escape=`
            FROM a:1 AS base
            RUN --mount=type=cache,target=/c `
              # why
              one
            COPY <<END /etc/x
            RUN is no instruction here
            END
            FROM base
            ENTRYPOINT ["a", "b c"]
            """
        let source = file("Dockerfile", text)
        let dockerfile = Dockerfile(source, DockerfileReader(source, limit: 5).instructions)
        #expect(dockerfile.instructions.map(\.keyword) == ["FROM", "RUN", "COPY", "FROM", "ENTRYPOINT"])
        #expect(dockerfile.instructions.map(\.line) == [2, 3, 6, 9, 10])
        #expect(dockerfile.instructions[1].flag("mount") == "type=cache,target=/c")
        #expect(dockerfile.instructions[1].script.commands.map(\.line) == [5])
        #expect(dockerfile.finalStages.count == 2 && dockerfile.last("ENTRYPOINT")?.execForm == ["a", "b c"])
    }

    @Test(
        "the names of images are taken apart, and those that move are known",
        arguments: [
            ("nginx", "nginx", nil, true), ("nginx:1.27", "nginx", "1.27", false),
            ("host:5000/a/b", "host:5000/a/b", nil, true),
            ("host:5000/a:latest", "host:5000/a", "latest", true), ("a:latest@sha256:00", "a", "latest", false),
            ("a:${TAG}", "a", "${TAG}", false),
        ] as [(String, String, String?, Bool)])
    func images(text: String, name: String, tag: String?, isMoving: Bool) {
        let image = ImageReference(text)
        #expect(image.name == name && image.tag == tag && image.isMoving == isMoving)
    }

    @Test("amounts are read as Kubernetes reads them")
    func quantities() {
        let read: [(String, Double?)] = [
            ("100m", 0.1), ("0.5", 0.5), ("1e3", 1_000), ("512Mi", 536_870_912), ("1G", 1e9), ("512MB", nil), ("", nil),
            ("x", nil),
        ]
        for (text, value) in read { #expect(KubernetesQuantity.value(text) == value, "\(text)") }
    }

    @Test("names and values tell a credential from what only sounds like one")
    func clearText() {
        for (name, value) in [
            ("DB_PASSWORD", "postgres"), ("dbPassword", "x7!"), ("api-token", "abc-123"), ("PASS", "letmein"),
        ] {
            #expect(ClearTextSecret.masked(name: name, value: value)?.contains(value) == false, "\(name)")
        }
        for (name, value) in [
            ("DB_PASSWORD_FILE", "secret"), ("PASSWORD", "${X}"), ("ALLOW_EMPTY_PASSWORD", "yes"), ("TOKEN", "<token>"),
            ("MAX_TOKEN", "4096"), ("PWD", "/app"), ("SECRET_NAME", "database"), ("BYPASS", "always"),
            ("PASSWORD", "changeme"),
        ] {
            #expect(ClearTextSecret.masked(name: name, value: value) == nil, "\(name)")
        }
    }
}

import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Deployment: manifests fit their programs")
struct ManifestSafetyTests {
    private static let server = "FROM golang:1.24.1\nEXPOSE 8000\n"

    private func examine(_ files: [String: String], with tool: any Tool = ManifestsTool()) async throws -> Evidence {
        let folder = try TemporaryFolder()
        for (path, text) in files { try folder.write("shop/\(path)", text) }
        return try await run(tool, in: folder, target: "shop")
    }

    private static func deployment(_ container: String) -> String {
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              containers: [{name: web, \(container)}]
              volumes: [{name: files, emptyDir: {}}]

        """
    }

    private static func compose(_ service: String) -> String { "services:\n  web: {\(service)}\n" }

    private static let refusals: [([String: String], String)] = [
        (["Dockerfile": server + "ENV D=/uploads\nVOLUME [\"$D\"]"], "keeps data in /uploads"),
        (["Dockerfile": server + "ENV DB sqlite:///a"], "a database file"),
        (["Dockerfile": "FROM postgres:17.2"], "postgres keeps data"),
        (["Dockerfile": "FROM nginx:1.27.1"], "parameters.port"),
        (["Dockerfile": server + "EXPOSE $ADMIN"], "$ADMIN"),
        (["Dockerfile": server + "EXPOSE 7000-7032"], "more than 32"),
        (["Dockerfile": server + "VOLUME /data", "compose.yaml": compose("build: .")], "/data"),
        (["Dockerfile": server, "compose.yaml": compose("build: ., volumes: ['d:/data']")], "/data"),
        (["compose.yaml": compose("image: 'bitnami/redis:7.4'")], "redis keeps data"),
        (["compose.yaml": compose("image: 'a:1', env_file: .env")], "env_file"),
        (["compose.yaml": compose("image: 'a:1'"), "compose.prod.yaml": compose("ports: [80]")], "2 files"),
        (["a.yaml": deployment("image: 'mcr.microsoft.com/mssql/server:2022'")], "keeps data"),
        (["a.yaml": deployment("image: 'a:1', ports: [{containerPort: 5432}]")], "port 5432"),
        (["a.yaml": deployment("image: 'a:1', volumeMounts: [{name: files, mountPath: /srv}]")], "/srv"),
    ]

    @Test("a program that would lose data or settings gets a note instead", arguments: refusals)
    func refused(files: [String: String], reason: String) async throws {
        let evidence = try await examine(files)
        #expect(evidence.artifacts.isEmpty)
        #expect(evidence.notes.count == 1 && evidence.notes[0].contains(reason), "\(evidence.notes)")
    }

    private static let portExamples: [([String: String], [Int])] = [
        (["Dockerfile": "ARG P=3000\nFROM a:1\nARG P\nENV PORT=$P\nEXPOSE ${PORT}/tcp"], [3000]),
        (["Dockerfile": "FROM a:1 AS base\nENV P 4000\nFROM base\nARG P=1\nEXPOSE $P ${Q:-4001}"], [4000, 4001]),
        (["compose.yaml": compose("image: 'a:1', ports: ['80-81:7000-7001', {target: 53}]")], [7000, 7001, 53]),
        (["Dockerfile": server, "compose.yaml": compose("build: .")], [8000]),
    ]

    @Test("ports survive variables, ranges and builds", arguments: portExamples)
    func ports(files: [String: String], expected: [Int]) async throws {
        let text = try #require(try await examine(files).artifacts.first).content
        let found = text.split(separator: "containerPort: ").dropFirst().compactMap { Int($0.prefix { $0.isNumber }) }
        #expect(found == expected)
    }

    @Test("existing probes keep their handler, and the policy admits the ports of existing Services")
    func existing() async throws {
        let container = "image: 'a:1', ports: [{containerPort: 8000}], readinessProbe: {httpGet: {port: 8000}}"
        let service = """
            {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 9100}]}}
            """
        let evidence = try await examine(["a.yaml": Self.deployment(container), "b.yaml": service])
        let text = try #require(evidence.artifacts.first, "\(evidence.notes)").content
        #expect(text.ranges(of: "tcpSocket").count == 1 && text.contains("port: 9100"))
    }

    private static let projects: [([String: String], [String])] = [
        (["ship/Dockerfile": server, "package.json": #"{"name": "@acme/till"}"#], ["till"]),
        (["build/Dockerfile": server, "go.mod": "module example.org/till/v2\n"], ["till"]),
        (["Dockerfile": server, "Cargo.toml": "[lib]\nname = 'x'\n[package]\nname = 'till'\n"], ["till"]),
        (["deploy/docker/Dockerfile": server, "Dockerfile.dev": server], ["shop"]),
        (["Dockerfile.api": server, "services/cart/Dockerfile": server], ["cart", "shop-api"]),
    ]

    @Test("manifests are named after the project, with an image that cannot be a public one", arguments: projects)
    func names(files: [String: String], expected: [String]) async throws {
        let artifacts = try await examine(files).artifacts
        #expect(artifacts.map(\.name).sorted() == expected.map { "\($0).yaml" })
        #expect(artifacts.allSatisfy { $0.content.contains("image: registry.example/") })
    }

    @Test("a tag moves unless it names a version of the program")
    func tags() {
        let moving = "nginx:stable python:slim-bookworm ruby:alpine3.20 a:lts-jdk17 a:latest-pg16 debian:sid-slim"
        for text in moving.split(separator: " ") { #expect(ImageReference(String(text)).isMoving, "\(text)") }
        let versioned =
            "debian:bookworm-slim a:v2 a:3.1-alpine a:sha-ab12cd3 a:pg16 a:RELEASE.2025-01-20 a:lts@sha256:0"
        for text in versioned.split(separator: " ") { #expect(!ImageReference(String(text)).isMoving, "\(text)") }
    }

    @Test(
        "only exact versions are called fixed",
        arguments: [
            ("FROM a:1.2.3", "each with a fixed version"), ("FROM a:lts", "1 without a fixed version"),
            ("FROM a:22", "1 with a version tag that may receive updates"),
            ("FROM a:1.2.3\nFROM $BASE", "1 more set by a variable"),
        ])
    func headline(text: String, expected: String) async throws {
        #expect(
            try await examine(["Dockerfile": text], with: ImagesTool()).headline == "1 container image, \(expected)")
    }

    @Test("variants of file names are read, and templates are named")
    func fileNames() async throws {
        let names = ["Containerfile-arm", "dockerfile.prod", "api.containerfile", "web-Dockerfile", "Dockerfile_old"]
        var files = ["compose.yml.prod": Self.compose("image: a")]
        for name in names + ["Dockerfile.j2", "DockerfileParser.java"] { files[name] = "FROM \(name.lowercased())" }
        let evidence = try await examine(files, with: ImagesTool())
        #expect(evidence.metric("moving_images") == 6)
        #expect(evidence.uncheckedParts == ["shop/Dockerfile.j2 (an unrendered template)"])
    }
}

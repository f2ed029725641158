import AgentRuntime
import Foundation
import JSON
import LoopbackClient
import Programs
import TestSupport
import Testing

/// What the OpenAPI document says, against what three nodes do.
extension ProcessTests {
    @Test(
        "nodes answer only as their OpenAPI document says, take nothing that it forbids, and have no fault of their own"
    )
    func contract() async throws {
        try await StandIn.run { providers in
            var environment = providers.environment()
            // Thousands of wrong credentials come from one address.
            environment["AMAS_HTTP_LOGINS_PER_MINUTE"] = "0"
            try await ClusterProcesses.run(environment: environment) { cluster in
                let fuzzer = try await ContractFuzzer(cluster)
                async let fields: Void = fuzzer.run("coverage", as: "ann", at: cluster.ports[0])
                async let chance: Void = fuzzer.run("fuzzing", as: "ann", at: cluster.ports[1])
                async let user: Void = fuzzer.run("fuzzing", as: "bob", at: cluster.ports[2])
                _ = try await (fields, chance, user)
            }
        }
    }
}

/// Schemathesis, with a cluster that has something to ask for. What it may ask is in `Clients/schemathesis.toml`.
private struct ContractFuzzer {
    private let cluster: ClusterProcesses
    private static let python = ClusterProcesses.project + "/.build/python/tests/bin/python"
    private let folder: String

    /// Ann has the role admin, Bob the role user.
    init(_ cluster: ClusterProcesses) async throws {
        try #require(FileManager.default.isExecutableFile(atPath: Self.python), "./cluster/test installs schemathesis")
        self.cluster = cluster
        folder = cluster.folder + "/contract"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try FileManager.default.copyItem(
            atPath: ClusterProcesses.project + "/Tests/Swift/ProcessTests/Clients/schemathesis.toml",
            toPath: folder + "/schemathesis.toml")
        let document = try await cluster.request(cluster.ports[0], "GET", "/openapi.json")
        try write(document.text, to: "openapi.json")
        for (name, role) in [("ann", "admin"), ("bob", "user"), ("eve", "user")] {
            try await cluster.makeUser(name, roles: [role])
        }
        _ = try await make("agents", #"{"name":"reviewer","prompt":"p","tools":["functions"],"task_types":["review"]}"#)
        let plan = #"{"steps":[{"id":"a","agent":"code_analysis","requires_approval":true}]}"#
        var tasks: [String] = []
        for rest in ["", #","auto_execute":false"#, #","plan":\#(plan)"#] {
            let body = #"{"title":"t","task_type":"code_analysis","target":"README.md"\#(rest)}"#
            tasks.append(try #require(try await make("tasks", body)["task_id"]?.stringValue))
        }
        try write(tasks.map { "\"\($0)\"\n" }.joined(), to: "tasks")
    }

    private func write(_ text: String, to name: String) throws {
        try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8)
    }

    private func make(_ kind: String, _ body: String) async throws -> JSONValue {
        let reply = try await cluster.request(cluster.ports[0], "POST", "/api/v1/\(kind)", body: body)
        try #require(reply.status == 201, "\(reply.text)")
        return reply.json
    }

    /// - Parameter phase: `coverage` tries each limit of each field, `fuzzing` whatever comes.
    func run(_ phase: String, as user: String, at port: Int) async throws {
        let report = "\(folder)/\(user)-\(phase).json"
        do {
            try await Script.run(
                [
                    Self.python, "-m", "schemathesis.cli", "--config-file", folder + "/schemathesis.toml", "run",
                    folder + "/openapi.json",
                    "--url", "http://127.0.0.1:\(port)", "--phases", phase, "--no-color",
                    "--report", "json", "--report-json-path", report,
                ],
                environment: [
                    "AMAS_TOKEN": try await cluster.logIn(user), "HYPOTHESIS_STORAGE_DIRECTORY": folder + "/hypothesis",
                ])
        } catch let failure as Script.Failure {
            // In one line, which is what `./cluster/test` shows of it.
            let words = failure.description.split(whereSeparator: \.isWhitespace)
            let start = words.firstIndex { $0 == "ERRORS" || $0 == "FAILURES" } ?? 0
            Issue.record("\(phase) as \(user): \(words[start...].joined(separator: " "))")
        }
        let figures = try AgentJSON.decode(JSONValue.self, from: Data(contentsOf: URL(fileURLWithPath: report)))
        let operations = figures["operations"]?["tested"]?.integerValue ?? 0
        let requests = figures["test_cases"]?["generated"]?.integerValue ?? 0
        print("contract: \(operations) operations, \(requests) requests, \(phase) as \(user)")
        #expect(operations > 60 && requests > 500)
    }
}

import Foundation
import Glibc
import LoopbackServer
import Testing

@Suite("What an operator sees at a terminal")
struct OperatorTerminalTests {
    @Test("events, trace and top show a task, though the collector is away")
    func task() async throws {
        let nodes = try await TestNodes(1, settings: "traces: {collector: \"http://127.0.0.1:1\", per_second: 1000}")
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let events = try BinaryProcess(["events", "--follow", "--channel", "tasks"], environment: nodes.environment())
        try #require(
            await TestNodes.eventually {
                try await nodes.get(1, "/metrics").body.contains("\namas_ws_subscriptions 1\n")
            })
        _ = try await nodes.client("task", "submit", "--type", "code_analysis", "--target", ".", "--wait")
        try #require(await TestNodes.eventually { events.output.contains("task_completed") })
        let id = String(events.output.split(separator: " ")[2])
        // The attempt's span ends a moment after the task.
        #expect(
            await TestNodes.eventually { try await nodes.client("trace", id).output.contains("\n      execute_tool ") })
        #expect(try await nodes.client("trace", String(repeating: "a", count: 32)).error.contains("not sampled"))
        let top = try await nodes.client("top", "--interval", "1")
        #expect(top.output.contains("leader  available") && top.output.contains("0 % spent"), "\(top)")
        withExtendedLifetime((process, events)) {}
    }

    @Test("a support bundle is made without a quorum, holds no secret, and says what it lacks")
    func bundle() async throws {
        let nodes = try await TestNodes(
            3, settings: "postgres: {url: \"postgresql://u:hunter2hunter2@127.0.0.1:1/db\"}")
        let process = try nodes.serve(1)
        try #require(await TestNodes.eventually { try await nodes.get(1, "/api/v1/cluster").status == 200 })
        let (log, archive) = (nodes.folder + "/log", nodes.folder + "/bundle.tar.gz")
        try "paid by 4111 1111 1111 1111\n".write(toFile: log, atomically: true, encoding: .utf8)
        let made = try await nodes.client(
            "support", "bundle", "--file", archive, "--config", nodes.file(1), "--log", log)
        #expect(made.code == 3, "\(made)")
        let tar = try BinaryProcess(["-xzOf", archive], executable: "/bin/tar")
        #expect(await tar.wait() == 0)
        let content = tar.output
        for part in [
            "\"has_quorum\":false", "amas_raft_has_leader 0", "data_folder:", "paid by <CREDIT_CARD>", "endpoint-2/",
        ] {
            #expect(content.contains(part), "\(part)")
        }
        let key = try #require(nodes.environment()["AMAS_TOKEN"])
        #expect(!content.contains("hunter2") && !content.contains(key))
        #expect(try await nodes.client("top", "--interval", "1").output.contains("NO QUORUM"))
        withExtendedLifetime(process) {}
    }

    @Test("events ends when its caller is let in no more")
    func logout() async throws {
        let asked = Journal<String>()
        let server = try LoopbackServer { connection, request in
            asked.add(request.target)
            try connection.respondAsAPI(asked.events.count == 1 ? 200 : 401, "{}")
            return .keep
        }
        defer { server.stop() }
        let outcome = try await Binary.run("events", "--channel", "cluster", "--url", "http://127.0.0.1:\(server.port)")
        #expect(outcome.code == 6, "\(outcome)")
    }

    @Test("SIGHUP changes the level of the log")
    func logLevel() async throws {
        let nodes = try await TestNodes(1, settings: "log: {level: info}")
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        #expect(!process.error.contains("\"level\":\"debug\""))
        try String(contentsOfFile: nodes.file(1), encoding: .utf8).replacing("level: info", with: "level: debug")
            .write(toFile: nodes.file(1), atomically: true, encoding: .utf8)
        process.signal(SIGHUP)
        let isVerbose = await TestNodes.eventually {
            _ = try await nodes.get(1, "/livez")
            return process.error.contains("\"level\":\"debug\"")
        }
        #expect(isVerbose)
    }
}

import Foundation
import Glibc
import LoopbackServer
import Synchronization
import Testing
import TestSupport

@Suite("Scripts of cluster/")
struct ScriptTests {
    private static let project = Checkout.root

    private func run(
        _ script: String, _ arguments: [String] = [], environment: [String: String] = [:]
    ) async throws -> Binary.Outcome {
        let process = try BinaryProcess(
            ["\(Self.project)/cluster/\(script)"] + arguments, environment: environment, executable: "/bin/bash")
        let code = await process.wait()
        return Binary.Outcome(code: code, output: process.output, error: process.error)
    }

    @Test(
        "wrong usage is exit code 2 and says how to get help",
        arguments: [
            ("up", ["--nodes", "2"]), ("up", ["--nodes"]), ("up", ["--port", "80"]), ("up", ["--port", "99999999999"]),
            ("up", ["--data"]), ("up", ["x"]), ("down", ["x"]), ("down", ["--data"]), ("start", []), ("kill", []),
            ("kill", ["a", "b", "c"]), ("logs", ["--x"]), ("status", ["--x"]), ("test", ["--x"]),
            ("test", ["--filter"]), ("bench", []), ("bench", ["x"]), ("bench", ["soak", "--minutes", "0"]),
            ("rehearse", []), ("rehearse", ["x"]),
        ])
    func misuse(script: String, arguments: [String]) async throws {
        let outcome = try await run(script, arguments)
        #expect(outcome.code == 2)
        #expect(outcome.error.contains("/\(script) --help"))
    }

    @Test(
        "each explains itself",
        arguments: ["up", "down", "start", "kill", "logs", "status", "test", "bench", "rehearse"])
    func help(script: String) async throws {
        let outcome = try await run(script, ["--help"])
        #expect(outcome.code == 0)
        #expect(outcome.output.contains("usage: ./cluster/\(script)"))
    }

    @Test(
        "without Swift there is one sentence that says where to get it, and nothing is made",
        .enabled(if: access("/usr/bin/swift", F_OK) != 0))
    func noSwift() async throws {
        let folder = try TemporaryFolder()
        let data = folder.path + "/data"
        let outcome = try await run("up", ["--data", data], environment: ["PATH": "/usr/bin:/bin"])
        #expect(outcome.code == 1)
        #expect(outcome.error.contains("swift.org/install"))
        #expect(!FileManager.default.fileExists(atPath: data))
    }

    @Test(
        "where no cluster is, that is said",
        arguments: [("status", []), ("start", ["node1"]), ("kill", ["node1"]), ("logs", [])])
    func nothing(script: String, arguments: [String]) async throws {
        let folder = try TemporaryFolder()
        let data = folder.path + "/none"
        let outcome = try await run(script, arguments + ["--data", data])
        #expect(outcome.code == 1)
        #expect(outcome.error == "error: no cluster in \(data); start one with ./cluster/up\n")
        #expect(!FileManager.default.fileExists(atPath: data))
    }

    @Test("a folder that `up` has not made is never removed and never written to")
    func foreignFolder() async throws {
        let folder = try TemporaryFolder()
        try Data("mine".utf8).write(to: URL(fileURLWithPath: folder.path + "/letter"))
        _ = try await run("down", ["--purge", "--data", folder.path])
        let up = try await run("up", ["--debug", "--no-demo", "--data", folder.path])
        #expect(up.code == 1)
        #expect(folder.files == ["letter"])
    }

    @Test("a pid file whose number another process has now is nobody's")
    func recycledNumber() async throws {
        let folder = try TemporaryFolder()
        let configuration = folder.path + "/amas.yaml"
        try Data().write(to: URL(fileURLWithPath: configuration))
        let ours = try BinaryProcess(["-f", configuration], executable: "/usr/bin/tail")
        let other = try BinaryProcess(["600"], executable: "/bin/sleep")
        let library = "\(Self.project)/cluster/lib/common.sh"
        for (process, code) in [(ours, Int32(0)), (other, 1)] {
            try Data("\(process.pid)".utf8).write(to: URL(fileURLWithPath: folder.path + "/pid"))
            let alive = try BinaryProcess(
                ["-c", ". '\(library)'; alive '\(folder.path)/pid'"], executable: "/bin/bash")
            #expect(await alive.wait() == code, "\(alive.error)")
            let stop = try BinaryProcess(
                ["-c", ". '\(library)'; stop_process '\(folder.path)/pid' 5"], executable: "/bin/bash")
            #expect(await stop.wait() == 0)
        }
        #expect(await ours.wait() == 128 + SIGTERM)
        #expect(kill(other.pid, 0) == 0)
    }

    @Test("a node that is started while it is ending is started again when it is gone")
    func startWhileEnding() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(200, #"{"draining":true}"#)
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let node = folder.path + "/nodes/node1"
        try FileManager.default.createDirectory(atPath: node, withIntermediateDirectories: true)
        for (name, text) in [
            ("cluster.env", ""), ("fixed.env", ""), ("nodes/node1/amas.yaml", ""),
            ("nodes/node1/node.env", "name=node1\nhttp=\(server.url(""))\n"),
            ("amas", "#!/bin/bash\nexec tail -f \"$3\"\n"),
        ] { try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(name)")) }
        #expect(chmod(folder.path + "/amas", 0o700) == 0)
        let old = try BinaryProcess(["-f", node + "/amas.yaml"], executable: "/usr/bin/tail")
        try Data("\(old.pid)".utf8).write(to: URL(fileURLWithPath: node + "/pid"))
        func pid() -> Int32? { (try? String(contentsOfFile: node + "/pid", encoding: .utf8)).flatMap { Int32($0) } }

        let start = try BinaryProcess(
            ["\(Self.project)/cluster/start", "node1", "--data", folder.path], executable: "/bin/bash")
        #expect(await TestNodes.eventually { start.error.contains("node1 is shutting down") })
        #expect(pid() == old.pid, "nothing is started beside it")
        old.signal(SIGTERM)
        _ = await old.wait()
        #expect(await start.wait() == 0, "\(start.error)")
        let new = try #require(pid())
        #expect(new != old.pid && kill(new, SIGTERM) == 0)
    }

    @Test(
        "the balancer waits longer for a model than for others, and asks one node only",
        .enabled(if: access("/usr/sbin/haproxy", X_OK) == 0))
    func patienceWithModels() async throws {
        let asked = Mutex(0)
        let server = try LoopbackServer { connection, request in
            if request.target.hasPrefix("/v1/") {
                asked.withLock { $0 += 1 }
                sleep(2)
            }
            try connection.respond(200, "{}")
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let port = try TestPort.next()
        // Seconds in place of minutes: one for others, nine for models.
        let script = """
            . "\(Self.project)/cluster/lib/haproxy.sh"
            data="\(folder.path)" AMAS_URL=http://127.0.0.1:\(Int(server.port) - 1)
            write_haproxy_configuration
            sed -i 's/bind .*/bind 127.0.0.1:\(port)/; s/timeout server 70s/timeout server 1s/; s/server 130s/server 9s/' "$data/haproxy.cfg"
            exec /usr/sbin/haproxy -db -f "$data/haproxy.cfg"
            """
        let balancer = try BinaryProcess(["-c", script], executable: "/bin/bash")
        func status(_ arguments: String...) async throws -> String {
            let curl = try BinaryProcess(
                ["-s", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}"] + arguments, executable: "/usr/bin/curl")
            _ = await curl.wait()
            return curl.output
        }
        let url = "http://127.0.0.1:\(port)"
        let isUp = await TestNodes.eventually { try await status("\(url)/readyz") == "200" }
        #expect(isUp, "\(balancer.error)")
        #expect(try await status("-H", "Idempotency-Key: k", "-d", "{}", "\(url)/v1/chat/completions") == "200")
        #expect(asked.withLock { $0 } == 1)
        balancer.signal(SIGTERM)
    }

    @Test("a process lives also in the moment in which it becomes another program")
    func becomingAnotherProgram() async throws {
        let folder = try TemporaryFolder()
        // It becomes itself again until it is ended: setsid, env and the program follow each other as quickly when a node starts.
        let program = "#!/bin/sh\nexec \"$0\" \"$@\"\n"
        try Data(program.utf8).write(to: URL(fileURLWithPath: folder.path + "/again"))
        #expect(chmod(folder.path + "/again", 0o700) == 0)
        let script = """
            . "\(Self.project)/cluster/lib/common.sh"
            cd "\(folder.path)"
            "$PWD/again" "$PWD/amas.yaml" & printf %s $! >pid
            trap 'kill $!' EXIT
            sleep 0.1
            for _ in $(seq 100); do alive "$PWD/pid" || exit 3; done
            """
        let process = try BinaryProcess(["-c", script], executable: "/bin/bash")
        #expect(await process.wait() == 0, "\(process.error)")
    }
}

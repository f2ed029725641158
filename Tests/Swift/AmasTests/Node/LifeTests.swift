import Foundation
import Glibc
import JSON
import LoopbackClient
import NIOSSL
import Testing

@testable import Node

@Suite("A node's life")
struct LifeTests {
    @Test("leaving fits into what Kubernetes gives, however long balancers are waited for")
    func grace() {
        #expect(Departure(balancerWait: Departure.longestBalancerWait).longest <= Departure.grace)
        guard case .integer(let range)? = Setting.all.first(where: { $0.key == "http.balancer_milliseconds" })?.kind
        else {
            Issue.record("the wait is a number")
            return
        }
        #expect(.milliseconds(range.upperBound) == Departure.longestBalancerWait)
    }

    @Test(
        "leadership goes before tasks, tasks before clients, and the links to the others after all that needs them")
    func order() {
        #expect(
            Departure.Step.allCases == [
                .awaitBalancer, .handOverLeadership, .finishTasks, .closeClients, .stopProjector, .leaveCluster,
                .closeStores,
            ])
    }

    @Test("work that does not end is not waited for longer than its patience")
    func patience() async {
        #expect(
            await Patience.wait(.milliseconds(20)) {
                await withCheckedContinuation { (_: CheckedContinuation<Void, Never>) in }
            } == false)
        #expect(await Patience.wait(.seconds(60)) {})
    }

    private func message(_ log: String, _ text: String) -> Bool { log.contains("\"message\":\"\(text)\"") }

    @Test("SIGTERM: not ready but answering while balancers look away, then all steps in order, then exit code 0")
    func termination() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1, "http.balancer_milliseconds=3000")
        try await nodes.waitUntilReady([1: process])
        process.signal(SIGTERM)
        #expect(await TestNodes.eventually { self.message(process.error, "stopping") })
        let ready = try await nodes.get(1, "/readyz")
        let submitted = try await nodes.post(
            1, "/api/v1/tasks",
            "{\"title\":\"t\",\"task_type\":\"code_analysis\",\"target\":\".\",\"auto_execute\":false}")
        if process.error.contains("\"step\":\"awaitBalancer\"") == false {
            #expect(ready.status == 503 && ready.body.contains("draining"))
            #expect(submitted.status == 201)
        }
        #expect(await process.wait() == 0)
        let steps = process.error.split(separator: "\n").compactMap { line in
            line.split(separator: "\"step\":\"").dropFirst().first.map { String($0.prefix { $0 != "\"" }) }
        }
        #expect(steps == Departure.Step.allCases.map(\.rawValue))
        #expect(message(process.error, "stopped"))
    }

    @Test(
        "a second signal ends the node at once", arguments: [(SIGTERM, SIGTERM), (SIGTERM, SIGINT), (SIGINT, SIGTERM)])
    func secondSignal(first: Int32, second: Int32) async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1, "http.balancer_milliseconds=10000")
        try await nodes.waitUntilReady([1: process])
        process.signal(first)
        #expect(await TestNodes.eventually { self.message(process.error, "stopping") })
        process.signal(second)
        #expect(await process.wait() == 128 + second)
        #expect(!message(process.error, "stopped"))
    }

    @Test("a node that has withdrawn serves again when its replacement is given up, as the same process")
    func replacementGivenUp() async throws {
        let nodes = try await TestNodes(2, founders: 1)
        let old = try nodes.serve(1, "http.balancer_milliseconds=3000")
        try await nodes.waitUntilReady([1: old])
        let newcomer = try nodes.serve(2)
        let leaving = "this node is leaving the cluster: stopping tasks and closing clients"
        // The new node must be killed while the old one waits for load balancers, or the replacement succeeds.
        newcomer.signal(SIGKILL, once: old, logs: leaving)
        let replace = try BinaryProcess(
            [
                "cluster", "replace", "1", "--with", "2", "--peer", "127.0.0.1:\(nodes.ports[1].peer)", "--url",
                nodes.url(1),
            ], environment: nodes.environment(nodes.url(1)))
        defer { replace.signal(SIGKILL) }
        #expect(await TestNodes.eventually { self.message(old.error, leaving) })
        #expect(
            await TestNodes.eventually {
                self.message(old.error, "this node stays in the cluster after all: restarting")
            }, "\(old.error)")
        try await nodes.waitUntilReady([1: old])
        #expect(await TestNodes.eventually { try await nodes.client("cluster", "remove", "2").code == 0 })
        let created = try await nodes.post(
            1, "/api/v1/tasks", "{\"title\":\"t\",\"task_type\":\"code_analysis\",\"target\":\".\"}")
        let id = try #require(JSONValue.decoding(created.body)?["task_id"]?.stringValue)
        #expect(
            await TestNodes.eventually {
                let task = JSONValue.decoding(try await nodes.get(1, "/api/v1/tasks/\(id)").body)
                return task?["status"] == .string("completed")
            })
        old.signal(SIGTERM)
        #expect(await old.wait() == 0)
    }

    @Test("SIGHUP reloads the certificates of the links and says so; a bad one is refused and the node goes on")
    func reload() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        process.signal(SIGHUP)
        #expect(await TestNodes.eventually { process.error.contains("reloaded the peer certificates") })
        try Data("none".utf8).write(to: URL(fileURLWithPath: nodes.folder + "/certs/node-1.crt"))
        process.signal(SIGHUP)
        #expect(await TestNodes.eventually { process.error.contains("cannot reload the peer certificates") })
        #expect(try await nodes.get(1, "/readyz").status == 200)
    }

    @Test("SIGHUP changes which hosts tasks may name, also for those who submit them")
    func targets() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let task =
            #"{"title":"t","task_type":"intelligence_gathering","target":"https://127.0.0.1/","auto_execute":false}"#
        #expect(try await nodes.post(1, "/api/v1/tasks", task).status == 422)
        let file = URL(fileURLWithPath: nodes.file(1))
        let settings = try Data(contentsOf: file) + Data("\negress: {allow_private: [127.0.0.0/8]}\n".utf8)
        try settings.write(to: file)
        process.signal(SIGHUP)
        #expect(
            await TestNodes.eventually { try await nodes.post(1, "/api/v1/tasks", task).status == 201 },
            "\(process.error)")
    }

    @Test("SIGHUP shows the next clients another certificate, and those who are connected go on")
    func clientCertificate() async throws {
        let nodes = try await TestNodes(1)
        let (site, port) = (nodes.folder + "/site", nodes.ports[0].http)
        let (old, new) = (try await authority("old", nodes), try await authority("new", nodes))
        try install("old", nodes, at: site)
        let process = try nodes.serve(1, "http.tls.certificate=\(site).crt", "http.tls.key=\(site).key")
        #expect(await TestNodes.eventually { try await Self.isAlive(port, old) }, "\(process.error)")
        let connection = try await RawConnection.open(port: port, tls: old)
        #expect(try await connection.request("GET", "/livez", key: nil).status == 200)
        try install("new", nodes, at: site)
        process.signal(SIGHUP)
        #expect(await TestNodes.eventually { try await Self.isAlive(port, new) }, "\(process.error)")
        #expect(try await connection.request("GET", "/livez", key: nil).status == 200)
        await #expect(throws: (any Error).self) { try await Self.isAlive(port, old) }
    }

    /// Makes an authority and a certificate of it for `localhost`. Returns what clients go by that trust it alone.
    private func authority(_ name: String, _ nodes: TestNodes) async throws -> NIOSSLContext {
        let folder = "\(nodes.folder)/\(name)"
        for arguments in [
            ["authority", "--cluster", name, "--directory", folder],
            ["node", "--directory", folder, "--id", "1", "--name", "localhost"],
        ] {
            let outcome = try await Binary.run(["certs"] + arguments)
            #expect(outcome.code == 0, "\(outcome.error)")
        }
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.trustRoots = .file(folder + "/ca.crt")
        return try NIOSSLContext(configuration: configuration)
    }

    private func install(_ name: String, _ nodes: TestNodes, at site: String) throws {
        for suffix in ["crt", "key"] {
            let file = URL(fileURLWithPath: "\(nodes.folder)/\(name)/node-1.\(suffix)")
            try Data(contentsOf: file).write(to: URL(fileURLWithPath: "\(site).\(suffix)"), options: .atomic)
        }
    }

    private static func isAlive(_ port: Int, _ client: NIOSSLContext) async throws -> Bool {
        let connection = try await RawConnection.open(port: port, tls: client)
        defer { connection.close() }
        return try await connection.request("GET", "/livez", key: nil).status == 200
    }

    @Test("no socket of a node passes to the processes that it starts")
    func closeOnExec() async throws {
        let nodes = try await TestNodes(1)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let created = try await nodes.post(
            1, "/api/v1/tasks",
            "{\"title\":\"t\",\"task_type\":\"code_analysis\",\"target\":\".\",\"auto_execute\":false}")
        let id = try #require(JSONValue.decoding(created.body)?["task_id"]?.stringValue)
        // A connection that stays, beside the listeners: its request waits.
        let client = try BinaryProcess(
            [
                "-s", "-H", "Authorization: Bearer \(TestNodes.key)", "-H", "Prefer: wait=30",
                nodes.url(1) + "/api/v1/tasks/\(id)",
            ],
            executable: "/usr/bin/curl")
        defer { client.signal(SIGKILL) }
        #expect(
            await TestNodes.eventually {
                try await nodes.get(1, "/metrics").body.contains("http_server_active_requests 2\n")
            })
        let sockets = Self.sockets(of: process.pid)
        // Two listeners and the client's connection at least.
        #expect(sockets.count >= 3)
        for (descriptor, flags) in sockets {
            #expect(flags & Int(O_CLOEXEC) != 0, "descriptor \(descriptor) of the node passes to its children")
        }
    }

    /// TCP only: others, such as libcurl's way to wake itself, have nobody at the other end.
    private static func sockets(of pid: pid_t) -> [(descriptor: String, flags: Int)] {
        let files = FileManager.default
        // To its end: the kernel gives the table a page at a time.
        let bytes = try? FileHandle(forReadingAtPath: "/proc/\(pid)/net/tcp")?.readToEnd()
        let table = String(decoding: bytes ?? Data(), as: UTF8.self)
        let inodes = Set(table.split(separator: "\n").dropFirst().map { $0.split(separator: " ")[9] })
        let names = (try? files.contentsOfDirectory(atPath: "/proc/\(pid)/fd")) ?? []
        return names.compactMap { name in
            guard let target = try? files.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/\(name)"),
                target.hasPrefix("socket:["), inodes.contains(target.dropFirst("socket:[".count).dropLast()),
                let data = files.contents(atPath: "/proc/\(pid)/fdinfo/\(name)"),
                let line = String(decoding: data, as: UTF8.self).split(separator: "\n").first(where: {
                    $0.hasPrefix("flags:")
                }),
                let flags = Int(line.dropFirst("flags:".count).filter { $0.isNumber }, radix: 8)
            else { return nil }
            return (name, flags)
        }
    }
}

import ClusterState
import JSON
import LoopbackClient
import Testing

@testable import APICore

@Suite("HTTP/2")
struct HTTP2Tests {
    private let task = #"{"title":"look at this","task_type":"code_analysis","target":"."}"#

    /// Runs a node under TLS; `connect` opens a connection to it.
    private func run(
        _ configure: @escaping (inout APILimits) -> Void = { _ in },
        _ body: (TestNode, _ connect: () async throws -> HTTP2Client) async throws -> Void
    ) async throws {
        try await TestCertificate.withFolder { folder async throws in
            let certificate = try TestCertificate(in: folder)
            let tls = try certificate.client(protocols: ["h2"])
            let change: (inout APIConfiguration) -> Void = { configuration in
                configuration.tls = certificate.files
                configure(&configuration.limits)
            }
            try await TestNode.run(configure: change) { node async throws in
                try await body(node) { try await HTTP2Client.open(port: node.port, tls: tls) }
            }
        }
    }

    @Test("many requests go over one connection at once, and each gets its answer")
    func manyAtOnce() async throws {
        try await run { node, connect async throws in
            let client = try await connect()
            let task = task
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<60 {
                    group.addTask {
                        let created = try await client.request("POST", "/api/v1/tasks", body: task, key: TestNode.key)
                        #expect(created.status == 201 && created.json["task_id"]?.stringValue != nil)
                        let missing = try await client.request("GET", "/api/v1/tasks/none\(number)", key: TestNode.key)
                        #expect(missing.json["instance"]?.stringValue == "/api/v1/tasks/none\(number)")
                    }
                }
                try await group.waitForAll()
            }
            #expect(node.cluster.state.counts.total == 60)
            client.close()
        }
    }

    @Test("what an answer says of its connection is left out")
    func connectionFields() async throws {
        try await run { _, connect async throws in
            let client = try await connect()
            let socket = try await client.request("GET", "/api/v1/ws", key: TestNode.key)
            #expect(socket.status == 426 && socket.headers["upgrade"] == nil && socket.headers["connection"] == nil)
            #expect(socket.headers["strict-transport-security"] != nil)
            client.close()
        }
    }

    @Test("heads and bodies have the limits of HTTP/1, and the connection goes on")
    func limits() async throws {
        try await run { _, connect async throws in
            let client = try await connect()
            let fields = (0..<101).map { ("x-field-\($0)", "a") }
            let head = try await client.request("GET", "/livez", fields, key: nil)
            #expect(head.status == 431 && head.problem == "headers_too_large")
            let body = String(repeating: " ", count: (1 << 20) + 1)
            let large = try await client.request("POST", "/api/v1/tasks", body: body, key: TestNode.key)
            #expect(large.status == 413 && large.problem == "too_large")
            #expect(try await client.request("GET", "/livez", key: nil).status == 200)
            client.close()
        }
    }

    @Test("a head that is small on its way and large when it is unpacked ends its connection, and no other")
    func packedHead() async throws {
        try await run { _, connect async throws in
            let (bad, good) = (try await connect(), try await connect())
            // The limit holds once the client has agreed to it.
            #expect(try await bad.request("GET", "/livez", key: nil).status == 200)
            let fields = Array(repeating: ("x-filler", String(repeating: "a", count: 1_000)), count: 60)
            await #expect(throws: (any Error).self) { try await bad.request("GET", "/livez", fields, key: nil) }
            #expect(try await bad.isEndedByServer())
            #expect(try await good.request("GET", "/livez", key: nil).status == 200)
            good.close()
        }
    }

    @Test("a request that does not end is given up, and the connection goes on")
    func patience() async throws {
        try await run({ $0.requestSeconds = 1 }) { _, connect async throws in
            let client = try await connect()
            let slow = try await client.request(
                "POST", "/api/v1/tasks", body: "{", key: TestNode.key, isComplete: false)
            #expect(slow.status == 408 && slow.problem == "request_timeout")
            #expect(try await client.request("GET", "/livez", key: nil).status == 200)
            client.close()
        }
    }

    @Test("who takes back one request after the other loses the connection, and nobody else does")
    func rapidReset() async throws {
        try await run({ $0.streamResets = 20 }) { _, connect async throws in
            let (bad, good) = (try await connect(), try await connect())
            // Some of them are sent when the connection has ended already.
            for _ in 0..<50 { try? await bad.abandon("/api/v1/tasks", key: TestNode.key) }
            #expect(try await bad.isEndedByServer())
            #expect(try await good.request("GET", "/livez", key: nil).status == 200)
            good.close()
        }
    }

    @Test("a connection without requests is closed")
    func idle() async throws {
        try await run({ $0.idleSeconds = 1 }) { _, connect async throws in
            #expect(try await connect().isEndedByServer())
        }
    }

    @Test("a node that leaves answers once more on each connection, and then closes it")
    func leaving() async throws {
        try await run { node, connect async throws in
            let client = try await connect()
            #expect(try await client.request("GET", "/livez", key: nil).status == 200)
            node.server.leave()
            #expect(try await client.request("GET", "/livez", key: nil).status == 200)
            #expect(try await client.isEndedByServer())
        }
    }

    @Test("an idle connection is closed when the node has no free one")
    func shortage() async throws {
        try await run({ ($0.connections, $0.idleSeconds) = (2, 3_600) }) { node, connect async throws in
            let client = try await connect()
            #expect(try await client.request("GET", "/livez", key: nil).status == 200)
            let second = try await RawConnection.open(port: node.port)
            defer { second.close() }
            #expect(try await client.isEndedByServer())
        }
    }
}

import LoopbackServer
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import Bolt

@Suite("Bolt client", .serialized)
struct ClientTests {
    private let timeout = Duration.seconds(60)

    private func client(_ change: (inout BoltConfiguration) -> Void = { _ in }) async throws -> BoltClient {
        var configuration = BoltConfiguration(host: "127.0.0.1", port: try await ArcadeDBServer.shared().port)
        (configuration.user, configuration.password) = (ArcadeDBServer.user, ArcadeDBServer.password)
        configuration.database = ArcadeDBServer.database
        change(&configuration)
        return try BoltClient(configuration) { _ in ["127.0.0.1"] }
    }

    private func failure(_ client: BoltClient, _ cypher: String = "RETURN 1") async -> BoltError? {
        do {
            try await client.run(BoltStatement(cypher), timeout: timeout)
            return nil
        } catch {
            return error
        }
    }

    @Test(
        "parameters return unchanged, and transactions commit and roll back",
        arguments: [BoltVersion(4, 4), BoltVersion(5, 0), BoltVersion(5, 1), BoltVersion(5, 4)])
    func statements(version: BoltVersion) async throws {
        let client = try await client { $0.versions = [version] }
        let long = BoltValue.string(String(repeating: "é", count: 100_000))
        let value: BoltValue = [.null, .bool(true), .integer(.min), .float(0.25), "'}) 日本😀", ["key": [1]], long]
        let echoed = try await client.run(BoltStatement("RETURN $value", ["value": value]), timeout: timeout)
        #expect(echoed == [[value]])

        struct Abandoned: Error {}
        let name = ["name": BoltValue("\(version)")]
        let create = BoltStatement("CREATE (:Sample {name: $name})", name)
        try await client.withTransaction(timeout: timeout) { _ = try await $0.run(create) }
        await #expect(throws: Abandoned.self) {
            try await client.withTransaction(timeout: timeout) {
                try await $0.run(create)
                throw Abandoned()
            }
        }
        #expect(await failure(client, "RETURN (")?.description.contains("SyntaxError") == true)
        let count = BoltStatement("MATCH (n:Sample {name: $name}) RETURN count(n)", name)
        #expect(try await client.run(count, timeout: timeout) == [[1]])
    }

    @Test("a wrong password is reported and never shown", arguments: [BoltVersion(4, 4), BoltVersion(5, 4)])
    func wrongPassword(version: BoltVersion) async throws {
        var dumped = ""
        let client = try await client {
            ($0.versions, $0.password) = ([version], "wrong-password")
            dump($0, to: &dumped)
        }
        let text = try #require(await failure(client)).description
        #expect(text.contains("Unauthorized"))
        #expect(!(text + dumped).contains("wrong-password"))
    }

    @Test("only a neo4j:// connection sends a routing context", arguments: [false, true])
    func routing(usesRouting: Bool) async throws {
        var configuration = BoltConfiguration(host: "::1", port: 7687)
        configuration.usesRouting = usesRouting
        var expected: [String: BoltValue] = ["user_agent": "amas/1"]
        if usesRouting { expected["routing"] = ["address": "[::1]:7687"] }
        #expect(BoltRequest.logIn(configuration, version: BoltVersion(5, 1))[0].fields == [.map(expected)])
        let client = try await client { $0.usesRouting = usesRouting }
        #expect(await failure(client) == nil)
    }

    @Test("TLS verifies the chain and the host name")
    func tls() async throws {
        let file = try await ArcadeDBServer.shared().certificateFile
        func connect(_ host: String, trusting file: String?) async throws -> BoltError? {
            await failure(try await client { ($0.usesTLS, $0.host, $0.authoritiesFile) = (true, host, file) })
        }
        #expect(try await connect("localhost", trusting: file) == nil)
        #expect(try await connect("127.0.0.1", trusting: file) == nil)
        #expect(try await connect("localhost", trusting: nil) == .tls("the server's certificate is not trusted"))
        // The certificate has the address that this name resolves to, which must not be enough.
        #expect(try await connect("other.test", trusting: file) == .tls("the server's certificate is for another host"))
        await #expect(throws: BoltError.self) { try await connect("localhost", trusting: file + ".missing") }
    }

    @Test("messages, responses and connections are limited")
    func limits() async throws {
        let client = try await client {
            ($0.limits.messageBytes, $0.limits.responseBytes, $0.limits.connections) = (2_000, 20_000, 1)
        }
        #expect(await failure(client, "RETURN range(1, 2000)") == .protocolViolation("a message exceeds 2000 bytes"))
        let rows = "UNWIND range(1, 10000) AS n RETURN n"
        #expect(await failure(client, rows) == .protocolViolation("the response exceeds 20000 bytes"))
        #expect(try await client.withTransaction(timeout: timeout) { _ in await failure(client) } == .busy)
        #expect(await failure(client) == nil)
    }

    @Test("a closed port, a silent server and a cancelled task end the request")
    func unavailable() async throws {
        let port = try TestPort.next()
        let client = try await client { $0.port = port }
        #expect(await failure(client) == .unavailable("Connection refused"))

        let silent = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: port).get()
        defer { silent.close(promise: nil) }
        await #expect(throws: BoltError.timeout) {
            try await client.run(BoltStatement("RETURN 1"), timeout: .milliseconds(100))
        }
        let request = Task { try await client.run(BoltStatement("RETURN 1"), timeout: .seconds(3_600)) }
        try await Task.sleep(for: .milliseconds(100))
        request.cancel()
        await #expect(throws: BoltError.timeout) { try await request.value }
    }
}

import LoopbackServer
import Redis
import TestSupport
import Testing

@Suite("The Redis client", .timeLimit(.minutes(3)))
struct ClientTests {
    @Test("values are stored in the URL's database, expire and can be deleted")
    func commands() async throws {
        let server = try await RedisServer()
        try await withClient("\(server.url)/2") { client in
            let value = (0..<1 << 18).map { UInt8(truncatingIfNeeded: $0) }
            #expect(try await client.get("a") == nil)
            #expect(await client.store("a", value) == nil)
            #expect(try await client.get("a") == value)
            let lifetime = try server.command("-n", "2", "TTL", "a").first.flatMap { Int($0) }
            #expect((1...600).contains(lifetime ?? 0))
            client.delete("a") { _ in }
            #expect(try await client.get("a") == nil)
        }
        await server.kill()
    }

    @Test("concurrent commands share one connection and each gets its own reply")
    func pipelining() async throws {
        let server = try await RedisServer()
        try await withClient(server.url) { client in
            try server.command("CONFIG", "RESETSTAT")
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<500 {
                    group.addTask {
                        client.set("\(number)", to: Array("v\(number)".utf8), lifetime: .seconds(600)) { _ in }
                        let value = try await client.get("\(number)")
                        #expect(value == Array("v\(number)".utf8))
                    }
                }
                try await group.waitForAll()
            }
            #expect(try server.command("INFO", "stats").contains("total_connections_received:1"), "only redis-cli's")
        }
    }

    @Test(
        "the client authenticates, and never shows the password",
        arguments: [
            (":s3cret%2F@", nil), ("ann:s3cret2@", nil), ("", .authentication("NOAUTH")),
            (":s3cret3@", .authentication("WRONGPASS")), ("bob:s3cret2@", .authentication("WRONGPASS")),
        ] as [(String, RedisError?)])
    func authentication(credentials: String, failure: RedisError?) async throws {
        let server = try await RedisServer([
            "--requirepass", "s3cret/", "--user", "ann", "on", ">s3cret2", "~amas:*", "+get", "+set", "+del", "+ping",
        ])
        let log = Journal<String>()
        try await withClient("redis://\(credentials)127.0.0.1:\(server.port)", log: log) { client in
            #expect(client.status.failure == failure)
            #expect(await client.store("amas:a", [1]) == (failure == nil ? nil : .unavailable))
            #expect(log.events.count == 1 && !log.events[0].contains("s3cret"))
        }
        await server.kill()
    }

    @Test("a server that quotes the password does not get it into an error")
    func quotedPassword() async throws {
        try await withMockServer(replying: "-ERR unknown command 'AUTH', with args: 's3cr'\r\n") { address in
            try await withClient("redis://:s3cret@\(address)") { #expect($0.status.failure == .authentication("ERR")) }
        }
    }

    @Test(
        "TLS verifies the CA and the host",
        arguments: [
            ("DNS:cache.test", "cache.test", true, nil), ("IP:127.0.0.1", "127.0.0.1", true, nil),
            ("DNS:other.test", "cache.test", true, "the server's certificate is not valid for this host"),
            ("IP:127.0.0.1", "cache.test", true, "the server's certificate is not valid for this host"),
            ("DNS:*.cache.test", "a.cache.test", true, nil),
            ("DNS:cache.test", "127.0.0.1", true, "the server's certificate is not valid for this host"),
            (
                "DNS:cache.test", "cache.test", false,
                "the server's certificate is expired or not signed by a trusted CA"
            ),
        ] as [(String, String, Bool, String?)])
    func tls(name: String, host: String, isTrusted: Bool, failure: String?) async throws {
        let directory = try TemporaryFolder()
        let files = try certificate(for: name, in: directory)
        let server = try await RedisServer(["--requirepass", "secret"], tls: files)
        let settings = patientSettings { $0.caFile = isTrusted ? files.certificate : nil }
        let loopback: RedisClient.Resolver = { (_, _) throws(RedisError) in ["127.0.0.1"] }
        try await withClient("rediss://:secret@\(host):\(server.port)", settings, resolve: loopback) { client in
            #expect(client.status.failure?.description == failure)
            #expect(await client.store("a", [1]) == (failure == nil ? nil : .unavailable))
        }
        await server.kill()
        withExtendedLifetime(directory) {}
    }

    @Test("a CA file that is unreadable, or set without TLS, is a configuration error", arguments: ["redis", "rediss"])
    func caFile(scheme: String) async throws {
        let (directory, port) = (try TemporaryFolder(), try TestPort.next())
        let error = await #expect(throws: RedisError.self) {
            try await withClient(
                "\(scheme)://127.0.0.1:\(port)", patientSettings { $0.caFile = directory.path + "/no" }
            ) { _ in }
        }
        #expect(error?.description.contains("CA file") == true)
    }

    @Test("names go to the system's resolver, unless an injected one forbids the connection")
    func resolver() async throws {
        let server = try await RedisServer()
        try await withClient("redis://localhost:\(server.port)") { #expect($0.status.isConnected) }
        let denial: RedisClient.Resolver = { (_, _) throws(RedisError) in throw .connection("denied") }
        try await withClient(server.url, resolve: denial) { #expect($0.status.failure == .connection("denied")) }
        await server.kill()
    }

    @Test("the breaker opens when the server is killed, and closes when it is back")
    func restart() async throws {
        let server = try await RedisServer()
        try await withClient(server.url) { client in
            await server.kill()
            #expect(await eventually { client.status.failure == .connection("Connection refused") })
            await #expect(throws: RedisError.unavailable) { try await client.get("a") }
            try await server.start()
            #expect(await eventually { client.status.isConnected })
            #expect(await client.store("a", [1]) == nil)
            #expect(client.status.breakerOpenings >= 1)
        }
    }

    @Test("a reply that comes after its timeout is not given to the next command")
    func lateReply() async throws {
        let server = try await RedisServer()
        try server.command("MSET", "a", "1", "b", "2")
        let settings = patientSettings {
            $0.timeout = .milliseconds(200)
            $0.timeoutsToOpenBreaker = .max
        }
        try await withClient(server.url, settings) { client in
            await server.pause()
            await #expect(throws: RedisError.timeout) { try await client.get("a") }
            let next = Task<[UInt8]?, any Error> {
                while !Task.isCancelled {
                    do { return try await client.get("b") } catch RedisError.timeout {}
                }
                return nil
            }
            server.resume()
            let value = try await next.value
            #expect(value == Array("2".utf8))
            #expect(client.status.breakerOpenings == 0)
        }
    }

    @Test("heartbeats open the breaker when an idle client's server is paused")
    func pausedServer() async throws {
        let server = try await RedisServer()
        let settings = patientSettings {
            $0.timeout = .milliseconds(300)
            $0.heartbeatInterval = .milliseconds(100)
        }
        try await withClient(server.url, settings) { client in
            await server.pause()
            #expect(await eventually { client.status.failure == .timeout })
            await #expect(throws: RedisError.unavailable) { try await client.get("a") }
            server.resume()
            #expect(await eventually { client.status.isConnected })
        }
    }

    @Test("the queue is bounded in commands and in bytes")
    func queue() async throws {
        let server = try await RedisServer()
        let settings = patientSettings {
            $0.maximumQueuedCommands = 3
            $0.maximumQueuedBytes = 1000
            $0.heartbeatInterval = .seconds(600)
        }
        try await withClient(server.url, settings) { client in
            await server.pause()
            let (results, large) = (Journal<RedisError?>(), [UInt8](repeating: 0, count: 600))
            for value in [large, large, [1], [2], [3]] {
                client.set("a", to: value, lifetime: .seconds(600)) { results.add($0) }
            }
            #expect(await eventually { results.events == [.overloaded, .overloaded] })
            server.resume()
            #expect(await eventually { results.events == [.overloaded, .overloaded, nil, nil, nil] })
            let value = try await client.get("a")
            #expect(value == [2])
        }
    }

    @Test("an error reply keeps the connection, except from a primary that became a replica")
    func errorReplies() async throws {
        let server = try await RedisServer()
        try server.command("LPUSH", "list", "1")
        try await withClient(server.url) { client in
            let error = await #expect(throws: RedisError.self) { try await client.get("list") }
            #expect(error?.description.contains("WRONGTYPE") == true && client.status.breakerOpenings == 0)
            try server.command("REPLICAOF", "127.0.0.1", "\(try TestPort.next())")
            #expect(await client.store("a", [1])?.description.contains("READONLY") == true)
            #expect(await eventually { client.status.breakerOpenings == 1 })
        }
    }

    @Test(
        "an invalid reply fails the command, and the client reconnects",
        arguments: [
            ("HTTP/1.1 400 Bad Request\r\n\r\n", "not the Redis protocol"), ("$-7\r\n", "not the Redis protocol"),
            (":twelve\r\n", "not the Redis protocol"), ("*2000000000\r\n", "unexpected array"),
            ("$999999999\r\n" + String(repeating: "x", count: 200), "larger than 100 bytes"),
            ("+" + String(repeating: "x", count: 200), "larger than 100 bytes"),
        ])
    func garbage(reply: String, problem: String) async throws {
        let settings = patientSettings {
            $0.maximumReplyBytes = 100
            $0.heartbeatInterval = .seconds(600)
        }
        try await withMockServer(replying: reply) { address in
            try await withClient("redis://\(address)", settings) { client in
                await #expect(throws: RedisError.invalidReply(problem)) { try await client.get("a") }
                #expect(await eventually { client.status.breakerOpenings == 1 && client.status.isConnected })
            }
        }
    }

    @Test("a redirection to another node of a Redis Cluster opens the breaker")
    func redirection() async throws {
        try await withMockServer(replying: "-MOVED 15495 127.0.0.1:1\r\n") { address in
            try await withClient("redis://\(address)", patientSettings { $0.heartbeatInterval = .seconds(600) }) {
                client in
                await #expect(throws: RedisError.self) { try await client.get("a") }
                #expect(await eventually { client.status.breakerOpenings == 1 })
            }
        }
    }

    @Test("a reply without a command closes the connection")
    func extraReply() async throws {
        try await withMockServer(replying: "$-1\r\n$1\r\nx\r\n") { address in
            try await withClient("redis://\(address)", patientSettings { $0.heartbeatInterval = .seconds(600) }) {
                client in
                let value = try await client.get("a")
                #expect(value == nil)
                #expect(await eventually { client.status.breakerOpenings == 1 })
            }
        }
    }
}

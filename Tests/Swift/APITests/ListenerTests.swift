import JSON
import LoopbackClient
import NIOSSL
import RaftServer
import Testing

@testable import APICore

@Suite("Listeners")
struct ListenerTests {
    private func status(_ port: Int, _ client: NIOSSLContext?) async throws -> Int {
        let connection = try await RawConnection.open(port: port, tls: client)
        defer { connection.close() }
        let reply = try await connection.request("GET", "/livez")
        #expect(reply.headers["strict-transport-security"] != nil)
        return reply.status
    }

    @Test("with a certificate clients are served under TLS 1.2 and later, and by nothing less")
    func versions() async throws {
        try await TestCertificate.withFolder { folder async throws in
            let certificate = try TestCertificate(in: folder)
            try await TestNode.run(configure: { $0.tls = certificate.files }) { node async throws in
                for version in [TLSVersion.tlsv12, .tlsv13] {
                    #expect(try await status(node.port, certificate.client(newest: version)) == 200)
                }
                await #expect(throws: (any Error).self) {
                    try await status(node.port, certificate.client(newest: .tlsv11))
                }
                await #expect(throws: (any Error).self) { try await status(node.port, nil) }
                #expect(try await status(node.port, certificate.client()) == 200, "those who failed harm nobody")
            }
        }
    }

    @Test("a WebSocket opens under TLS")
    func secureSocket() async throws {
        try await TestCertificate.withFolder { folder async throws in
            let certificate = try TestCertificate(in: folder)
            try await TestNode.run(configure: { $0.tls = certificate.files }) { node async throws in
                let connection = try await RawConnection.open(port: node.port, tls: certificate.client())
                let socket = try await WebSocketClient.open(connection)
                #expect(try await socket.subscribe("tasks")["type"]?.stringValue == "subscribed")
            }
        }
    }

    @Test("new certificates are shown to the next clients, while those who are connected go on")
    func reload() async throws {
        try await TestCertificate.withFolder { folder async throws in
            let (first, second) = (try TestCertificate(in: folder), try TestCertificate(in: folder))
            let (old, new) = (try first.client(), try second.client())
            try await TestNode.run(configure: { $0.tls = first.files }) { node async throws in
                let port = node.port
                try await withThrowingTaskGroup(of: Void.self) { group in
                    let (connected, signal) = AsyncStream<Void>.makeStream()
                    for _ in 0..<4 {
                        group.addTask {
                            defer { signal.yield() }
                            let connection = try await RawConnection.open(port: port, tls: old)
                            for request in 0..<200 {
                                #expect(try await connection.request("GET", "/livez").status == 200)
                                if request == 0 { signal.yield() }
                            }
                            connection.close()
                        }
                    }
                    var iterator = connected.makeAsyncIterator()
                    for _ in 0..<4 { await iterator.next() }
                    try second.replace(first.files)
                    for _ in 0..<10 { await node.server.reload(first.files) }
                    #expect(try await status(port, new) == 200)
                    await #expect(throws: (any Error).self) { try await status(port, old) }
                    try await group.waitForAll()
                }
            }
        }
    }

    @Test("a certificate with another's key, or one that has expired, is refused and the old one stays")
    func badReload() async throws {
        try await TestCertificate.withFolder { folder async throws in
            let (good, other) = (try TestCertificate(in: folder), try TestCertificate(in: folder))
            let mixed = TLSFiles(certificate: other.files.certificate, privateKey: good.files.privateKey)
            try await TestNode.run(configure: { $0.tls = good.files }) { node async throws in
                await node.server.reload(mixed)
                await node.server.reload(TLSFiles(certificate: "/no/such.crt", privateKey: "/no/such.key"))
                #expect(try await status(node.port, good.client()) == 200)
            }
            let certificate = ServerCertificate()
            try certificate.load(good.files, now: 0)
            let refusal = #expect(throws: ServerCertificate.Unusable.self) { try certificate.load(mixed, now: 0) }
            #expect(refusal?.description.contains(mixed.certificate) == true)
            let end = try #require(certificate.endsAt)
            #expect(throws: ServerCertificate.Unusable.self) { try certificate.load(other.files, now: end + 86_400) }
            #expect(certificate.endsAt == end)
        }
    }

    @Test("administration is answered at its own address, and there only; each document shows what its address serves")
    func administration() async throws {
        let address = PeerAddress(host: "127.0.0.1", port: 0)
        try await TestNode.run(configure: { $0.administration = address }) { node async throws in
            let port = try #require(node.server.administrationPort)
            let inner = try await RawConnection.open(port: port)
            for path in ["/metrics", "/api/v1/cluster", "/api/v1/cluster/settings"] {
                #expect(try await node.get(path).problem == "not_found", "\(path)")
                #expect(try await inner.request("GET", path).status == 200, "\(path)")
            }
            let outerPaths = names(try await node.get("/openapi.json"))
            let innerPaths = names(try await inner.request("GET", "/openapi.json"))
            #expect(outerPaths.isStrictSubset(of: innerPaths) && outerPaths.contains("/api/v1/tasks"))
            for path in innerPaths {
                let concrete = path.filter { !"{}".contains($0) }
                let status = try await node.request("OPTIONS", concrete, key: nil).status
                #expect(status == (outerPaths.contains(path) ? 204 : 404), "\(path)")
                #expect(try await inner.request("OPTIONS", concrete).status == 204, "\(path)")
            }
        }
    }

    private func names(_ document: HTTPReply) -> Set<String> {
        guard case .object(let paths)? = document.json["paths"]?.value else { return [] }
        return Set(paths.map(\.name))
    }
}

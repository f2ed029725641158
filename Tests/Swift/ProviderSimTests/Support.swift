import LoopbackClient
import NIOCore
import Testing

@testable import provider_sim

/// A stand-in for one test.
struct Stand {
    let server: Server

    static func run(_ body: (Stand) async throws -> Void) async throws {
        let server = try Server(host: "127.0.0.1", port: 0, threads: 1, seed: 1)
        do {
            try await body(Stand(server: server))
        } catch {
            try await server.stop()
            throw error
        }
        try await server.stop()
    }

    func connect() async throws -> RawConnection { try await RawConnection.open(port: server.port) }

    /// One request on a connection of its own, read to its end.
    func ask(
        _ path: String, _ body: String, key: String? = "k", headers: [String] = [], method: String = "POST"
    ) async throws -> Reply {
        let connection = try await connect()
        try await connection.send(
            request(path, body, key: key, headers: ["Connection: close"] + headers, method: method))
        while await connection.readMore() {}
        return Reply(connection.buffer)
    }

    func request(
        _ path: String, _ body: String, key: String? = "k", headers: [String] = [], method: String = "POST"
    ) -> String {
        // Every dialect finds its own.
        let keys = key.map { ["Authorization: Bearer \($0)", "x-api-key: \($0)", "x-goog-api-key: \($0)"] } ?? []
        let lines = ["Host: localhost", "Content-Length: \(body.utf8.count)", "anthropic-version: 2023-06-01"]
        return "\(method) \(path) HTTP/1.1\r\n" + (lines + keys + headers).map { $0 + "\r\n" }.joined() + "\r\n" + body
    }

    func behave(_ provider: String, _ behaviour: String) async throws {
        let reply = try await ask("/control/\(provider)", behaviour, method: "PUT")
        try #require(reply.status == 200, "\(reply.text)")
    }

    func control(_ path: String) async throws -> JSON {
        try #require(try await ask("/control/\(path)", "", method: "GET").json)
    }

    /// What came back before the connection ended.
    struct Reply {
        var status = 0
        var headers = ""
        var text = ""
        /// The end that the head announces has come.
        var isWhole = false

        var json: JSON? { JSON(text) }
        /// What the events of a stream hold.
        var data: [String] {
            text.split { $0.isNewline }.filter { $0.hasPrefix("data: ") }.map { String($0.dropFirst(6)) }
        }

        init(_ bytes: [UInt8]) {
            let end = bytes.firstRange(of: Array("\r\n\r\n".utf8)) ?? bytes.endIndex..<bytes.endIndex
            headers = String(decoding: bytes[..<end.lowerBound], as: UTF8.self).lowercased()
            status = headers.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
            var rest = bytes[end.upperBound...]
            guard headers.contains("transfer-encoding: chunked") else {
                text = String(decoding: rest, as: UTF8.self)
                isWhole = headers.contains("content-length: \(rest.count)")
                return
            }
            while let line = rest.firstRange(of: Array("\r\n".utf8)) {
                let count = Int(String(decoding: rest[..<line.lowerBound], as: UTF8.self), radix: 16) ?? 0
                isWhole = count == 0
                text += String(decoding: rest[line.upperBound...].prefix(count), as: UTF8.self)
                rest = rest[line.upperBound...].dropFirst(count + 2)
            }
        }
    }
}

extension JSON {
    init?(_ text: some StringProtocol) {
        guard let value = JSONReader.read(ByteBuffer(string: String(text))) else { return nil }
        self = value
    }

    /// `choices.0.message`
    func at(_ path: String) -> JSON? {
        path.split(separator: ".").reduce(self) { value, name in
            guard let index = Int(name) else { return value?[String(name)] }
            return value?.array.flatMap { $0.indices.contains(index) ? $0[index] : nil }
        }
    }
}

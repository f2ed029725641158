import Foundation
import LoopbackClient

/// An HTTP server on this machine.
///
/// Every request has a connection of its own and is sent once. libcurl would send it again when a kept connection breaks, and
/// so hide the failures that a drill counts.
struct Endpoint: Sendable {
    var host: String
    var port: Int
    var key: String?

    /// - Throws: `ConnectionEnded` if no whole answer comes in time, or why no connection came about.
    func request(
        _ method: String, _ path: String, headers: [String: String] = [:], body: String? = nil,
        timeoutSeconds: Int64 = Limits.probeSeconds
    ) async throws -> HTTPReply {
        let connection = try await RawConnection.open(host: host, port: port, lasting: timeoutSeconds)
        defer { connection.close() }
        return try await connection.request(method, path, headers, body: body, key: key)
    }

    /// Nil unless the answer is 200 and has this form.
    func get<Value: Decodable>(_ path: String, as type: Value.Type) async -> Value? {
        guard let reply = try? await request("GET", path), reply.status == 200 else { return nil }
        return try? JSON.decode(type, from: Data(reply.body))
    }

    /// The sum of a node's series that begin with `prefix`.
    func metric(_ prefix: String) async throws -> Double {
        try await value(of: "the metrics of \(host)") { try? await request("GET", "/metrics").text }
            .split(separator: "\n").filter { $0.hasPrefix(prefix) }
            .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }.reduce(0, +)
    }

    /// Runs `body` with an open WebSocket, and closes it.
    /// - Parameter receiveBufferBytes: a small one makes a slow reader.
    func withWebSocket<Value>(
        receiveBufferBytes: Int? = nil, _ body: (WebSocketClient) async throws -> Value
    ) async throws -> Value {
        let connection = try await RawConnection.open(
            host: host, port: port, receiveBufferBytes: receiveBufferBytes, lasting: Limits.socketSeconds)
        defer { connection.close() }
        return try await body(WebSocketClient.open(connection, key: key))
    }
}

import Foundation
import LoopbackClient

/// Repeats a request under one idempotency key until the cluster has decided it, as workers and their clients do.
struct RetryingClient: Sendable {
    private static let longestOutage = Duration.seconds(300)

    let endpoint: Endpoint

    /// - Parameter path: relative to /api/v1.
    @discardableResult
    func send(_ method: String, _ path: String, _ body: String? = nil, headers: [String: String] = [:]) async throws
        -> HTTPReply
    {
        // The calls of workers are safe to repeat, and take no key.
        let key = method == "POST" && !path.hasPrefix("work/") ? ["Idempotency-Key": UUID().uuidString] : [:]
        let headers = headers.merging(key) { given, _ in given }
        return try await value(of: "a response to \(method) \(path)", within: Self.longestOutage) {
            let reply = try? await endpoint.request(method, "/api/v1/\(path)", headers: headers, body: body)
            return reply.flatMap { $0.status >= 500 || $0.status == 429 ? nil : $0 }
        }
    }

    /// Posts a request that must succeed.
    @discardableResult
    func require(_ path: String, _ body: String) async throws -> HTTPReply {
        let reply = try await send("POST", path, body)
        guard reply.status < 300 else { throw DrillError.failed("POST \(path) was refused: \(reply.text)") }
        return reply
    }
}

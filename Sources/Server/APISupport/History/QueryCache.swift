package import APICore
package import Cache
import ClusterState
import HTTPTypes
import Orchestration
package import Storage

/// Responses that depend only on their key and on what PostgreSQL holds. Each is computed once for each version of that.
package struct QueryCache: Sendable {
    package struct Response: Sendable {
        var body: [UInt8]
        /// The next page's cursor.
        var next: String?

        package init(body: [UInt8], next: String? = nil) {
            self.body = body
            self.next = next
        }
    }

    /// No UTF-8 text contains it.
    private static let separator: UInt8 = 0xFF

    let cache: TieredCache?
    package let history: StoredHistory?
    let cluster: any ClusterService
    /// The software version: another one may respond differently.
    let version: String

    package func answer(
        _ kind: TieredCache.Kind, key: String, _ call: Call,
        compute: @escaping @Sendable () async throws(Problem) -> Response
    ) async throws(Problem) -> Answer {
        let (response, level) = try await response(kind, key, compute)
        var answer = Answer.json(response.body)
        answer.headers[.amasCache] = level.headerValue
        answer.link(next: response.next, of: call)
        return answer
    }

    private func response(
        _ kind: TieredCache.Kind, _ key: String, _ compute: @escaping @Sendable () async throws(Problem) -> Response
    ) async throws(Problem) -> (Response, TieredCache.Level) {
        // If PostgreSQL is unavailable, the computation reports it.
        guard let cache, let identity = ClusterIdentity(cluster.state),
            let stored = try? await history?.figures.version(of: identity),
            let found = try await cache.value(
                kind, key: "\(version) \(stored) \(key)",
                load: { () async throws(Problem) in
                    let response = try await compute()
                    return TieredCache.Loaded(Array((response.next ?? "").utf8) + [Self.separator] + response.body)
                })
        else { return (try await compute(), .source) }
        let next = found.bytes.prefix { $0 != Self.separator }
        let body = Array(found.bytes.dropFirst(next.count + 1))
        return (Response(body: body, next: next.isEmpty ? nil : String(decoding: next, as: UTF8.self)), found.level)
    }
}

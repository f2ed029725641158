import Egress
import JSON
import Node

extension ClusterClient {
    private static let rateLimitDelay = Duration.seconds(1)

    /// A POST that is repeated while the caller's rate limit refuses it, until the timeout.
    func postWithinRateLimit(
        _ path: String, body: JSONValue, headers: [HTTPHeader] = []
    ) async throws(CommandFailure) -> Answer {
        let deadline = ContinuousClock.now + timeout
        while true {
            do throws(CommandFailure) {
                return try await request(.post, path, body: body, headers: headers)
            } catch {
                guard error.problem == "rate_limited", ContinuousClock.now < deadline, !Task.isCancelled else {
                    throw error
                }
                try? await Task.sleep(for: Self.rateLimitDelay)
            }
        }
    }
}

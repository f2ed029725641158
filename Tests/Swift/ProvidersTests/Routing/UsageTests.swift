import LoopbackServer
import Testing

@testable import Providers

@Suite("Usage records and quotas", .timeLimit(.minutes(2)))
struct UsageTests {
    @Test("a probe has a record, whether it succeeds or fails", arguments: [(200, "completed"), (500, "server_error")])
    func probe(status: Int, expected: String) async throws {
        let server = try answering(status)
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            router.recordUsage(capacity: 10)
            let provider = router.providers[0]
            _ = await router.probe(provider.id)
            let rows = router.takeUsage().map { [$0.account.principal, $0.model, $0.status] }
            #expect(rows == [["(probe)", provider.model, expected]])
        }
    }

    @Test("a token bucket drains, ignores old readings and continues into a new month")
    func bucket() {
        let start = ContinuousClock.now
        var used = Quota.Used()
        used.tokens = 5_000
        var bucket = TokenBucket(used, at: start)
        let steps: [(seconds: Int, month: Int, tokens: Int, level: Double)] = [
            (0, 0, 5_900, 900), (30, 0, 5_900, 600), (30, 0, 5_000, 600), (30, 1, 50, 650), (30, 0, 5_900, 650),
            (600, 1, 60, 10),
        ]
        for step in steps {
            used.month = step.month
            used.tokens = step.tokens
            bucket.observe(used, drainingPerMinute: 600, at: start + .seconds(step.seconds))
            #expect(bucket.level == step.level)
        }
    }

    @Test("the intersection of two model lists allows exactly what both allow")
    func intersection() {
        let lists: [[String]?] = [nil, [], ["*"], ["a"], ["a*"], ["ab*", "b"], ["abc"]]
        let all = lists.map { models in
            var limits = UsageLimits()
            limits.models = models
            return limits
        }
        for first in all {
            for second in all {
                let models = ["a", "ab", "abc", "b", "c"]
                let expected = models.filter(first.allows).filter(second.allows)
                let allowed = models.filter(first.intersection(second).allows)
                #expect(allowed == expected)
            }
        }
    }
}

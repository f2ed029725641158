import ClusterState
import Logging
import Postgres
import Storage
import Telemetry
import TestSupport
import Testing

@Suite("The usage ledger in PostgreSQL")
struct UsageStoreTests {
    private static let start: Int64 = 1_900_000_200_000_000
    private static let minute: Int64 = 60_000_000

    /// Over 41 days, ever sparser, and each at a minute's start or a microsecond beside it.
    private let calls = (Int64(0)..<390).map { (number: Int64) -> UsageCall in
        let minutes: Int64 = number * number * number / 1_000
        let time = WallTime(microsecondsSince1970: start + minutes * minute + number % 3 - 1)
        var call = UsageCall(at: UsageCall.Position(ended: time, id: number))
        call.series.tenant = "default"
        call.series.user = "user\(number % 4)"
        call.amounts.costMicroUSD = number
        return call
    }

    @Test("calls from before and after the migration that adds fractions have one sum")
    func layouts() async throws {
        try await Database.with { database in
            let cluster = try #require(ClusterIdentity(try LoggedState().state))
            _ = try await TaskProjection(pool: database.writer, logger: .silent).watermark(of: cluster)
            let store = UsageStore(pool: database.writer)
            let query = UsageQuery(tenant: "default")
            let rounds: [(rename: String, calls: Range<Int>, cost: Int64)] = [
                ("cost_remainder TO absent", 0..<5, 10), ("absent TO cost_remainder", 5..<10, 47),
            ]
            for round in rounds {
                for table in ["usage_calls", "usage_rollups"] {
                    _ = try await database.pool.query("ALTER TABLE \(table) RENAME \(round.rename)")
                }
                var batch = UsageBatch()
                for var call in calls[round.calls] {
                    call.amounts.costRemainder = 400_000
                    batch.append(call)
                }
                try await store.write(batch, of: cluster)
                let found = try await store.groups(query, by: .attribute(.user), limit: 9, of: cluster)
                let listed = try await store.calls(query, task: nil, before: nil, limit: 100, of: cluster)
                #expect(found.total.amounts.costMicroUSD == round.cost)
                #expect(listed.count == round.calls.upperBound)
            }
        }
    }

    @Test("every range equals the sum of its calls, after repeated writes and after expiry")
    func sums() async throws {
        try await Database.with { database in
            let log = try LoggedState()
            let cluster = try #require(ClusterIdentity(log.state))
            _ = try await TaskProjection(pool: database.writer, logger: .silent).watermark(of: cluster)
            let store = UsageStore(pool: database.writer)
            for half: Int64 in [0, 1, 0] {
                var batch = UsageBatch()
                for call in calls where call.position.id / 4 % 2 == half { batch.append(call) }
                try await store.write(batch, of: cluster)
            }
            var query = UsageQuery(tenant: "default")
            for round in 0..<44 {
                let ends = [round * 37, round * 101].map { calls[$0 % calls.count].position.ended }.sorted()
                query.from = ends[0]
                query.to = ends[1]
                let expected = calls.map(\.position).filter { (ends[0]..<ends[1]).contains($0.ended) }
                let grouping = UsageGrouping.all[round % UsageGrouping.all.count]
                let found = try await store.groups(query, by: grouping, limit: 1_000, of: cluster)
                #expect(found.total.amounts.costMicroUSD == expected.map(\.id).reduce(0, +))
                #expect(found.groups.map(\.calls).reduce(0, +) == Int64(expected.count))
                let newest = Array(expected.sorted { ($0.ended, $0.id) > ($1.ended, $1.id) }.prefix(100))
                let listed = try await store.calls(query, task: nil, before: nil, limit: 100, of: cluster)
                #expect(listed.map(\.position) == newest)
            }
            try await store.removeCalls(before: calls[300].position.ended, of: cluster)
            let kept = try await database.count("SELECT count(*) FROM usage_calls")
            let rest = try await store.groups(UsageQuery(tenant: "default"), by: .period(.day), limit: 1, of: cluster)
            #expect((90..<200).contains(kept))
            #expect(rest.total.calls == Int64(kept))
        }
    }
}

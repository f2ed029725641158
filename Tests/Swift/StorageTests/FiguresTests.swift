import ClusterState
import SwiftProtobuf
import Telemetry
import Testing
import TestSupport

@testable import Storage

@Suite("Figures of stored tasks")
struct FiguresTests {
    private static let day: UInt64 = 86_400_000_000

    /// A task of one step that is done within a time.
    private func run(_ id: String, milliseconds: UInt64, qualityPpm: UInt32, in log: inout LoggedState) throws {
        try log.submit(id)
        try log.start(id)
        let finish = Finish.with {
            $0.outcomeCode = .completed
            $0.resultOfStep = 0
            $0.durationMilliseconds = milliseconds
            $0.qualityPpm = qualityPpm
        }
        try log.complete(id, finish: finish) {
            $0.durationMilliseconds = milliseconds
            $0.qualityPpm = qualityPpm
        }
    }

    private func query(_ log: LoggedState, bucket: FiguresQuery.Bucket = .day) -> FiguresQuery {
        let end = WallTime(microsecondsSince1970: Int64(log.wallTime) + 1)
        return FiguresQuery(
            tenant: "default", from: WallTime(microsecondsSince1970: 0), to: end, bucket: bucket)
    }

    @Test("tasks of two days, counted by hand")
    func counted() async throws {
        var log = try LoggedState()
        for number in 1...10 {
            try run("t\(number)", milliseconds: UInt64(number) * 100, qualityPpm: UInt32(number) * 10_000, in: &log)
        }
        try log.submit("failed")
        try log.fail("failed")
        try log.submit("cancelled") { $0.autoExecute = false }
        try log.cancel("cancelled")
        log.wallTime += Self.day
        try run("late", milliseconds: 5_000, qualityPpm: 1_000_000, in: &log)
        try log.submit("live")
        try await Database.with { database in
            try await database.project(log)
            let cluster = try #require(ClusterIdentity(log.state))
            let series = try await database.figures.tasks(query(log), of: cluster)
            #expect(series.stretches.count == 2)
            let first = try #require(series.stretches.first?.figures)
            #expect(first.counts == ["completed": 10, "failed": 1, "cancelled": 1])
            #expect(first.medianMilliseconds == 500 && first.slowMilliseconds == 1_000 && first.qualityPpm == 55_000)
            let all = series.totals
            #expect(all.total == 14 && all.counts["completed"] == 11 && all.successPpm == 916_666)
            #expect(all.medianMilliseconds == 600 && all.slowMilliseconds == 5_000)
            #expect(all.inputTokens == 11_000 && all.outputTokens == 2_200 && all.costMicroUSD == 16_500)

            let agents = try await database.figures.agents(query(log), of: cluster)
            #expect(agents.map(\.agent) == ["code_analysis"])
            #expect(agents.first?.series.totals.counts["completed"] == 11)
            #expect(agents.first?.series.stretches.map(\.figures.counts["completed"]) == [10, 1])
            var last = query(log)
            last.agent = "code_analysis"
            let newest = try await database.figures.agents(last, newest: 1, of: cluster)
            #expect(newest.first?.series.totals.total == 1 && newest.first?.series.totals.qualityPpm == 1_000_000)
            last.agent = "nobody"
            #expect(try await database.figures.agents(last, of: cluster).isEmpty)
        }
    }

    @Test("PostgreSQL adds up what one by one gives, whatever is asked for", arguments: seeds(1...6))
    func reference(seed: UInt64) async throws {
        var tasks = RandomTasks(seed: seed)
        var log = try LoggedState()
        for _ in 0..<6 {
            try tasks.submit(20, to: &log)
            log.wallTime += UInt64(tasks.random.below(40)) * 3_600_000_000
        }
        let stored = try log.outbox.map { try StoredTask(log.view($0.key.id, tenant: $0.key.tenant), in: log.state) }
        try await Database.with { database in
            try await database.project(log)
            let cluster = try #require(ClusterIdentity(log.state))
            for _ in 0..<8 {
                var query = query(log, bucket: tasks.random.element(of: FiguresQuery.Bucket.allCases))
                if tasks.random.chance(50) { query.taskType = tasks.random.element(of: ["code_analysis", "testing"]) }
                if tasks.random.chance(50) { query.agent = "code_analysis" }
                if tasks.random.chance(50) { query.from = tasks.random.element(of: stored).createdAt }
                let found = try await database.figures.tasks(query, of: cluster)
                #expect(found == Self.add(stored, query))
            }
        }
    }

    private static func add(_ tasks: [StoredTask], _ query: FiguresQuery) -> FigureSeries {
        let counted = tasks.filter { task in
            task.key.tenant == query.tenant && task.createdAt >= query.from && task.createdAt < query.to
                && (query.taskType == nil || task.taskType == query.taskType)
                && (query.agent.map(task.assignedAgents.contains) ?? true)
        }
        var series = FigureSeries()
        series.totals = add(counted)
        // 1970 began on a Thursday, weeks begin on Mondays.
        let shift: Int64 = query.bucket == .week ? 3 * 86_400_000_000 : 0
        let length = query.bucket.seconds * 1_000_000
        let stretches = Dictionary(grouping: counted) { task in
            (task.createdAt.microsecondsSince1970 + shift) / length * length - shift
        }
        series.stretches = stretches.sorted { $0.key < $1.key }.map { start, tasks in
            .init(start: WallTime(microsecondsSince1970: start), figures: add(tasks))
        }
        return series
    }

    private static func add(_ tasks: [StoredTask]) -> RunFigures {
        var figures = RunFigures()
        for task in tasks {
            figures.counts[task.status.name, default: 0] += 1
            figures.inputTokens += task.execution.inputTokens
            figures.outputTokens += task.execution.outputTokens
            figures.costMicroUSD += task.execution.costMicroUSD
        }
        let completed = tasks.filter { $0.status == .completed }
        let times = completed.compactMap(\.durationMilliseconds).sorted()
        if !times.isEmpty {
            figures.medianMilliseconds = times[(times.count + 1) / 2 - 1]
            figures.slowMilliseconds = times[(times.count * 95 + 99) / 100 - 1]
        }
        let qualities = completed.compactMap(\.qualityPpm).map { UInt64($0) }
        if !qualities.isEmpty {
            // To the nearest, a half upwards.
            let count = UInt64(qualities.count)
            figures.qualityPpm = UInt32((2 * qualities.reduce(0, +) + count) / (2 * count))
        }
        return figures
    }
}

import ClusterState
import Postgres
import SwiftProtobuf
import Telemetry
import TestSupport
import Testing

@testable import Storage

@Suite("Counts and rollups")
struct RollupTests {
    private static let gaps: [UInt64] = [0, 1_000, 20_000_000, 1_200_000_000, 30_000_000_000]

    /// New tasks over several days; then some old ones finish, run again or are deleted.
    private func change(_ log: inout LoggedState, _ tasks: inout RandomTasks, round: Int) throws {
        for _ in 0..<12 {
            log.wallTime += tasks.random.element(of: Self.gaps)
            try tasks.submit(4, to: &log)
        }
        for view in log.state.tasks(tenant: "default", limit: .max).tasks where tasks.random.chance(25) {
            let id = view.key.id
            if view.status == .executing, log.state.steps(of: view.key)[0].status == .running {
                let duration = UInt64(tasks.random.below(1 << (1 + tasks.random.below(22))))
                var finish = Finish.completed
                (finish.durationMilliseconds, finish.qualityPpm) = (duration, UInt32(tasks.random.below(1_000_000)))
                try log.complete(id, finish: finish) { $0.durationMilliseconds = duration }
            } else if view.status.isTerminal, tasks.random.chance(50) {
                try log.request(.executeTask(.with { $0.taskID = id }))
            } else if view.status.isTerminal, round > 0 {
                try log.delete(id)
            }
        }
    }

    private func expectClose(_ rolledUp: RunFigures, _ exact: RunFigures, _ query: FiguresQuery) {
        var rounded = rolledUp
        for time in [\RunFigures.medianMilliseconds, \.slowMilliseconds] {
            guard let found = rolledUp[keyPath: time], let wanted = exact[keyPath: time] else { continue }
            if abs(Double(found) - Double(wanted)) <= Double(wanted) * 0.02 + 0.5 { rounded[keyPath: time] = wanted }
        }
        #expect(rounded == exact, "\(query)")
    }

    private func expectClose(_ rolledUp: FigureSeries, _ exact: FigureSeries, _ query: FiguresQuery) {
        expectClose(rolledUp.totals, exact.totals, query)
        #expect(rolledUp.stretches.map(\.start) == exact.stretches.map(\.start), "\(query)")
        for (found, wanted) in zip(rolledUp.stretches, exact.stretches) {
            expectClose(found.figures, wanted.figures, query)
        }
    }

    private func compare(_ log: LoggedState, _ tasks: inout RandomTasks, _ database: Database) async throws {
        var limits = StorageLimits().patient
        (limits.exactRuns, limits.sortedTasks) = (0, 5)
        let figures = FigureQueries(pool: database.pool, limits: limits)
        for _ in 0..<25 {
            let filter = tasks.filter(for: log)
            var list = TaskListQuery(filter, limit: 1_000, detail: .summary)
            list.countsStatuses = true
            var plain = TaskListQuery(TaskFilter(tenant: filter.tenant), limit: 1_000, detail: .summary)
            (plain.filter.status, plain.countsStatuses) = (filter.status, true)
            plain.filter.text = SearchText(tasks.random.element(of: ["t", "sc", "scanner", "prüf", "日", "nothing"]))
            let uncounted = TaskListQuery(filter, limit: 1_000, detail: .summary)
            for query in [list, plain, uncounted] {
                var wide = query.filter
                wide.status = nil
                let all = log.state.tasks(tenant: filter.tenant, limit: .max, where: wide.matches).tasks
                let matching = all.filter(query.filter.matches)
                let found = try await database.queries(limits).list(query, over: log.state)
                #expect(
                    found.total == matching.count && Set(found.tasks.map(\.key)) == Set(matching.map(\.key)), "\(query)"
                )
                guard query.countsStatuses else { continue }
                #expect(
                    found.statusCounts == Dictionary(all.map { ($0.status.name, 1) }, uniquingKeysWith: +), "\(query)")
            }

            var query = FiguresQuery(
                tenant: filter.tenant, from: filter.createdAfter ?? WallTime(microsecondsSince1970: 0),
                to: filter.createdBefore ?? WallTime(microsecondsSince1970: Int64(log.wallTime) + 1),
                bucket: tasks.random.element(of: FiguresQuery.Bucket.allCases))
            (query.taskType, query.agent) = (filter.taskType, filter.agent)
            var exact = FigureSeries()
            let scan = FiguresSQL.tasks(query)
            for row in try await database.pool.query(scan.sql, scan.values) {
                try exact.take(row, statuses: FiguresSQL.taskStatuses)
            }
            expectClose(try await figures.tasks(query, of: log.identity), exact, query)

            var agents: [String: FigureSeries] = [:]
            let runs = FiguresSQL.agents(query, newest: nil)
            for row in try await database.pool.query(runs.sql, runs.values) {
                try agents[row.decode("agent"), default: FigureSeries()].take(
                    row, statuses: RunFigures.executionStatuses)
            }
            let found = try await figures.agents(query, of: log.identity)
            #expect(found.map(\.agent) == agents.keys.sorted(), "\(query)")
            for agent in found { expectClose(agent.series, agents[agent.agent] ?? FigureSeries(), query) }
        }
    }

    @Test(
        "they equal a scan after an upgrade, reruns and deletions, however much has been folded",
        arguments: seeds(1...3))
    func equalAScan(seed: UInt64) async throws {
        var (log, tasks) = (try LoggedState(machineVersion: ClusterState.workersSince), RandomTasks(seed: seed))
        try await Database.with(machineVersion: ClusterState.documentsSince) { database in
            for round in 0..<4 {
                try change(&log, &tasks, round: round)
                if round == 2 { try await compare(log, &tasks, database) }
                for batch in try await database.project(log) { try log.propose(.persisted(batch.persisted)) }
                if round == 0 {
                    try await compare(log, &tasks, database)
                    try await StorageSchema.migrate(database.pool)
                }
                _ = try await database.pool.query(
                    "SELECT fold_rollups(\(round == 3 ? 10_000 : tasks.random.below(120)))")
                try await compare(log, &tasks, database)
            }
            _ = try await database.pool.query("DELETE FROM tasks")
            while try await database.count("SELECT fold_rollups(37)") > 0 {}
            for table in ["task_counts", "word_counts", "run_rollups"] {
                #expect(try await database.count("SELECT count(*) FROM \(table)") == 0, "\(table)")
            }
        }
    }

    @Test("on a new database, the trigger of an execution finds its task by the unique index")
    func lookup() async throws {
        var log = try LoggedState()
        for number in 0..<20 {
            try log.submit("t\(number)")
            try log.run("t\(number)")
        }
        try await Database.with { database in
            try await database.project(log)
            let scans = "SELECT pg_stat_get_xact_numscans('tasks_task_id'::regclass)"
            let results = try await database.pool.pipeline(
                [scans, "UPDATE task_executions SET input_tokens = 1", scans].map { PostgresStatement($0) })
            #expect(try results[2][0].decode(at: 0, as: Int.self) - results[0][0].decode(at: 0, as: Int.self) >= 40)
        }
    }

    @Test("a range is covered once, by the largest units")
    func ranges() {
        let (minute, hour, day): (Int64, Int64, Int64) = (60_000_000, 3_600_000_000, 86_400_000_000)
        let range = RollupRange(
            from: WallTime(microsecondsSince1970: -hour - minute - 5),
            to: WallTime(microsecondsSince1970: 2 * day + minute + 7),
            units: [.day, .hour, .minute])
        #expect(range.parts.map(\.unit) == [.minute, .hour, .day, .minute])
        #expect(
            range.parts.map(\.time) == [-hour - minute ..< -hour, -hour..<0, 0..<2 * day, 2 * day..<2 * day + minute])
        #expect(range.edges == [-hour - minute - 5 ..< -hour - minute, 2 * day + minute..<2 * day + minute + 7])
    }

    @Test("a percentile is within 2 % for any duration")
    func percentiles() async throws {
        try await Database.with { database in
            let rows = try await database.pool.query(
                "SELECT d, duration_bin(d) FROM (SELECT floor(1.003 ^ n)::bigint - 1 AS d FROM generate_series(0, 14000, 7) n) s"
            )
            for row in rows {
                let (duration, bin): (Int, Int) = (try row.decode(at: 0), try row.decode(at: 1))
                var histogram = DurationHistogram()
                histogram.add("3:5 \(bin):1 3:-5")
                let found = Double(try #require(histogram.percentile(95)))
                #expect(abs(found - Double(duration)) <= (duration < 64 ? 0 : Double(duration) * 0.02 + 0.5))
            }
        }
    }
}

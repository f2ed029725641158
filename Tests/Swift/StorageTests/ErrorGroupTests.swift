import ClusterState
import Postgres
import SwiftProtobuf
import Telemetry
import TestSupport
import Testing

@testable import Storage

@Suite("Searching and grouping failed tasks")
struct ErrorGroupTests {
    private static let pieces = [
        "KeyError", "timeout", "ÜBER", "über", "ß", "İ", "日本", "7", "42", "a1", "x-", "_", ".", ",", ":", " ", " ",
        "\n",
        "\r\n", "#", "%", "\\", "(", "[", "*", "$", "'", "\u{0}", "e\u{301}",
    ]

    private static func randomText(pieces count: Int, _ random: inout SeededGenerator) -> String {
        (0..<count).map { _ in pieces[random.below(pieces.count)] }.joined()
    }

    private static func fail(
        _ id: String, _ message: String, type: String = "billing", by creator: String = "alice",
        in log: inout LoggedState
    ) throws {
        try log.submit(id) { spec in
            spec.taskType = type
            spec.createdBy = creator
        }
        var command = TaskFinished()
        command.taskID = id
        command.epoch = try log.view(id).record.epoch
        command.finish.outcomeCode = .failed
        command.finish.failure = Failure(.agentsFailed, message: message)
        try log.request(.taskFinished(command))
    }

    /// Writes all tasks to PostgreSQL, so that none is read from the live state.
    private static func persist(_ log: inout LoggedState, in database: Database) async throws {
        let batches = try await database.project(log)
        for batch in batches { try log.propose(.persisted(batch.persisted)) }
    }

    private static func summary(_ found: FailureSamples) -> [String] {
        ErrorGroup.groups(of: found.samples).map { group in
            "\(group.key.id) \(group.count) \(group.sampleTaskIDs) \(group.lastFailedAt.rfc3339) \(group.message)"
        }
    }

    @Test(
        "the pattern is the first line, with numbers and IDs masked",
        arguments: [
            ("KeyError: 'USD'", "KeyError: 'USD'"),
            ("order 4711 not found\nTraceback", "order # not found"),
            ("timed out after 1.5 s, then 2 s.", "timed out after # s, then # s."),
            ("cannot reach 10.0.0.1:8080: refused", "cannot reach #: refused"),
            ("no row 123e4567-e89b-abcd-a456-426614174000 in task_01J", "no row # in #"),
            ("1..2 and 3.x", "#..# and #.x"),
            ("", ""),
        ])
    func pattern(message: String, expected: String) {
        #expect(ErrorPattern.text(of: message) == expected)
    }

    @Test("a search ignores case, also beyond ASCII, and has a limit")
    func search() {
        #expect(ErrorSearch("keyerror: 'usd")?.matches("billing: KeyError: 'USD'") == true)
        #expect(ErrorSearch("über")?.matches("ÜBERLAUF") == true)
        #expect(ErrorSearch("a.c")?.matches("abc") == false)
        #expect(ErrorSearch("") == nil)
        #expect(ErrorSearch(String(repeating: "x", count: ErrorSearch.maximumBytes)) != nil)
        #expect(ErrorSearch(String(repeating: "x", count: ErrorSearch.maximumBytes + 1)) == nil)
    }

    @Test("PostgreSQL and the live state find the same groups and the same tasks", arguments: seeds(1...3))
    func differential(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        var log = try LoggedState()
        for number in 0..<150 {
            let message = Self.randomText(pieces: random.below(6), &random)
            let type = random.chance(80) ? "billing" : "mail"
            try Self.fail("task_\(number)", message, type: type, by: random.chance(50) ? "alice" : "bob", in: &log)
        }
        try log.submit("task_cancelled")
        try log.cancel("task_cancelled")
        let live = log.state
        let everything = TaskFilter(tenant: "default")
        let tasks = live.tasks(tenant: "default", limit: .max).tasks
        try await Database.with { database in
            try await Self.persist(&log, in: database)
            let stored = try await database.queries.failures(everything, over: log.state)
            #expect(Self.summary(stored) == Self.summary(FailureSamples(everything, of: live)), "seed \(seed)")
            #expect(!stored.isTruncated)

            for group in ErrorGroup.groups(of: stored.samples).prefix(40) {
                var filter = everything
                filter.failure.groupID = group.key.id
                let list = try await database.queries.list(TaskListQuery(filter), over: log.state)
                #expect(list.total == group.count, "seed \(seed), \(group.key)")
            }
            for _ in 0..<40 {
                var filter = everything
                filter.failure.text = ErrorSearch(Self.randomText(pieces: 1 + random.below(2), &random).uppercased())
                if random.chance(50) {
                    filter.failure.after = WallTime(stored: tasks[random.below(tasks.count)].record.completedWall)
                }
                let list = try await database.queries.list(TaskListQuery(filter, limit: 1_000), over: log.state)
                let expected = tasks.filter(filter.matches).map(\.key.id)
                #expect(list.tasks.map(\.key.id) == expected, "seed \(seed), \(filter.failure)")
            }
        }
    }

    @Test("a group counts each task once, wherever it is, and a limit marks the result as truncated")
    func merging() async throws {
        var log = try LoggedState()
        for number in 0..<6 { try Self.fail("task_\(number)", "order \(number) not found", in: &log) }
        let filter = TaskFilter(tenant: "default")
        try await Database.with { database in
            try await Self.persist(&log, in: database)
            try Self.fail("task_6", "order 6 not found", in: &log)
            try await database.project(log)
            try Self.fail("task_7", "order 7 not found", in: &log)
            let found = try await database.queries.failures(filter, over: log.state)
            let groups = ErrorGroup.groups(of: found.samples)
            #expect(groups.map(\.count) == [8])
            #expect(groups.first?.sampleTaskIDs == ["task_7", "task_6", "task_5"])

            var bounds = ErrorGroupLimits()
            bounds.tasks = 4
            let bounded = try await database.queries.failures(filter, over: log.state, within: bounds)
            #expect(bounded.isTruncated)
            #expect(FailureSamples(filter, of: log.state, limits: bounds).isTruncated)
        }
    }
}

import ClusterState
import Postgres
import Raft
import SwiftProtobuf
import Testing

@testable import Storage

@Suite("The history of tasks")
struct HistoryTests {
    /// What the state has of a task, in order.
    private func events(of id: String, in log: LoggedState) -> [StoredEvent] {
        log.state.eventRecords(after: .zero, limit: .max).filter { $0.record.taskID == id }
            .map { StoredEvent(offset: $0.offset, record: $0.record) }
    }

    private func stored(
        _ id: String, _ database: Database, _ log: LoggedState, after: EventOffset? = nil, limit: Int = 1_000
    ) async throws -> [StoredEvent] {
        let cluster = try #require(ClusterIdentity(log.state))
        return try await database.events.events(of: key(id), after: after, limit: limit, of: cluster)
    }

    @Test("every event of a task reads as the state had it, in order and page by page")
    func events() async throws {
        var log = try LoggedState()
        try log.submit("a", steps: 2) {
            $0.title = #"a \u0000 "title""#
            $0.createdBy = "çédille"
        }
        try log.start("a")
        try log.submit("b")
        try log.complete("a", step: 0)
        try log.complete("a", step: 1, outcome: .failed, result: "") {
            $0.failure = Failure(.internal, message: "broken\\")
        }
        try log.fail("a")
        try await Database.with { database in
            try await database.projectHistory(&log)
            let expected = events(of: "a", in: log)
            #expect(expected.count > 5)
            #expect(try await stored("a", database, log) == expected)
            var paged: [StoredEvent] = []
            while let event = try await stored("a", database, log, after: paged.last?.offset, limit: 1).first {
                paged.append(event)
            }
            #expect(paged == expected)
            #expect(try await stored("b", database, log) == events(of: "b", in: log))
            #expect(try await stored("c", database, log).isEmpty)
        }
    }

    @Test("a zero byte, which PostgreSQL cannot hold, holds up nobody")
    func zeroByte() async throws {
        var log = try LoggedState()
        try log.submit("a") { $0.title = "zero \0 byte" }
        try await Database.with { database in
            try await database.projectHistory(&log)
            #expect(try await stored("a", database, log).first?.record.title == "zero \u{FFFD} byte")
        }
    }

    @Test("what was written before is written again without harm, and in batches of any size")
    func repeated() async throws {
        var log = try LoggedState()
        try log.act(30)
        for id in 0..<10 {
            try log.submit("t\(id)")
            try log.run("t\(id)")
        }
        var limits = StorageLimits()
        (limits.batchRecords, limits.batchEvents) = (7, 3)
        try await Database.with { database in
            let before = log
            let first = try await database.projectHistory(&log, limits: limits)
            let second = try await database.projectHistory(&log)
            #expect(first.count > 5 && second.isEmpty)
            let counts = "SELECT (SELECT count(*) FROM audit_logs) * 1000 + (SELECT count(*) FROM task_events)"
            let events = before.state.eventRecords(after: .zero, limit: .max).filter { !$0.record.taskID.isEmpty }
            #expect(try await database.count(counts) == 30_000 + events.count)
            // A projector that has not heard of the other one.
            let batch = HistoryBatch(
                after: HistoryMark(auditNumber: 0, events: .zero), of: before.state, through: before.state.index)
            _ = try await database.projection.write([], of: before.state, after: .zero, history: batch)
            #expect(try await database.count(counts) == 30_000 + events.count)
            #expect(log.state.auditHead.persistedNumber == 30)
        }
    }

    @Test("nothing is written that a quorum has not confirmed")
    func unconfirmed() throws {
        var log = try LoggedState()
        try log.act(2)
        try log.submit("a")
        let confirmed = log.state.index
        try log.act(1)
        try log.submit("b")
        let start = HistoryMark(auditNumber: 0, events: .zero)
        let batch = HistoryBatch(after: start, of: log.state, through: confirmed)
        #expect(batch.end == HistoryMark(auditNumber: 2, events: try log.view("a").revision) && !batch.isFull)
        #expect(HistoryBatch(after: batch.end, of: log.state, through: confirmed).isEmpty)
        #expect(HistoryBatch(after: batch.end, of: log.state, through: log.state.index).end.auditNumber == 3)
    }

    @Test("another record at a known number is named, and holds nothing up")
    func differing() async throws {
        var log = try LoggedState()
        try log.act(5)
        try await Database.with { database in
            try await database.projectHistory(&log)
            _ = try await database.pool.pipeline([
                PostgresStatement("ALTER TABLE audit_logs DISABLE TRIGGER USER"),
                PostgresStatement("UPDATE audit_logs SET hash = sha256(hash) WHERE number IN (3, 4)"),
            ])
            try log.act(1)
            try log.submit("t")
            let batch = HistoryBatch(
                after: HistoryMark(auditNumber: 0, events: .zero), of: log.state, through: log.state.index)
            let written = try await database.projection.write(log.outbox, of: log.state, after: .zero, history: batch)
            #expect(written.differingRecord == 3)
            #expect(try await database.count("SELECT count(*) FROM audit_logs") == 6, "the others are written")
            #expect(try await database.count("SELECT count(*) FROM tasks") == 1, "and so are tasks")
        }
    }

    @Test("events that were forgotten while PostgreSQL was away are a gap, noted once")
    func gap() async throws {
        var log = try LoggedState()
        try log.submit("old")
        try await Database.with { database in
            try await database.projectHistory(&log)
            try log.propose(.settingsChanged(.with { $0.settings.eventWindowCount = 8 }))
            for id in 0..<10 {
                try log.submit("t\(id)")
                try log.run("t\(id)")
            }
            try log.run("old")
            let batches = try await database.projectHistory(&log)
            #expect(batches.first?.gap != nil && batches.dropFirst().allSatisfy { $0.gap == nil })
            try log.submit("new")
            let later = try await database.projectHistory(&log)
            #expect(later.allSatisfy { $0.gap == nil })
            #expect(try await database.count("SELECT count(*) FROM task_event_gaps") == 1)
            try await database.project(log)
            let cluster = try #require(ClusterIdentity(log.state))
            for (id, isIncomplete) in [("old", true), ("t0", true), ("new", false)] {
                #expect(try await database.events.isIncomplete(key(id), of: cluster) == isIncomplete, "\(id)")
            }
        }
    }

    @Test("records of the audit chain that neither PostgreSQL nor the state has are named")
    func lostRecords() throws {
        var limits = Limits()
        limits.auditGraceRecords = 2
        var log = try LoggedState(limits: limits)
        try log.act(10)
        try log.propose(.persisted(.with { ($0.generation, $0.throughAudit) = (1, 9) }))
        func missing(after number: UInt64) -> ClosedRange<UInt64>? {
            HistoryBatch(
                after: HistoryMark(auditNumber: number, events: .zero), of: log.state, through: log.state.index
            ).missingRecords
        }
        #expect(missing(after: 4) == 5...7)
        #expect(missing(after: 7) == nil && missing(after: 9) == nil && missing(after: 10) == nil)
    }
}

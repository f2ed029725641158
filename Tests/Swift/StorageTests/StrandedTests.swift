import ClusterState
import Postgres
import SwiftProtobuf
import Testing

@testable import Storage

@Suite("Tasks that only PostgreSQL has as unfinished")
struct StrandedTests {
    private func endStranded(
        _ database: Database, _ log: LoggedState, limits: StorageLimits = StorageLimits()
    ) async throws -> [String] {
        try await database.projection(limits).endStranded(in: log.state).map(\.id).sorted()
    }

    @Test("what a former generation had accepted or run again is cancelled, page by page", arguments: [1, 2, 5, 6])
    func recovered(pageRows: Int) async throws {
        var lost = try LoggedState()
        for id in ["runs-on", "ended", "again"] { try lost.submit(id) }
        try lost.fail("again")
        var survivor = lost
        try lost.run("ended")
        try lost.request(.executeTask(.with { $0.taskID = "again" }))
        for id in ["later", "later-ended"] { try lost.submit(id) }
        try lost.run("later-ended")
        for id in ["a", "b"] { try lost.submit(id, tenant: id) }
        try survivor.propose(.generationRaised(.with { $0.generation = 2 }))
        var limits = StorageLimits()
        (limits.unfinishedRows, limits.batchTasks) = (pageRows, 3)
        try await Database.with { database in
            try await database.project(lost)
            #expect(try await endStranded(database, survivor, limits: limits) == ["a", "again", "b", "later"])
            #expect(try await endStranded(database, survivor, limits: limits) == [])
            let cluster = try #require(ClusterIdentity(survivor.state))
            let task = try #require(try await database.queries.task(key("later"), of: cluster))
            #expect(task.status == .cancelled && task.failure?.reason == "lost_in_recovery")
            #expect(task.revision == survivor.state.revision)
            #expect(task.executions.map(\.status) == [.interrupted])
        }
    }

    @Test("a database that is behind the state, or ahead of it, has none")
    func sound() async throws {
        var log = try LoggedState()
        try log.submit("ends")
        let earlier = log
        try log.submit("later")
        try await Database.with { database in
            try await database.project(log)
            #expect(try await endStranded(database, earlier) == [])
            try log.run("ends")
            #expect(try await endStranded(database, log) == [])
        }
    }

    @Test("nodes are seen to use a database, and who asks is not")
    func sessions() async throws {
        try await Database.with { database in
            let asking = try Database.pool(on: database.server, database: database.name, connections: 1)
            #expect(try await NodeSessions.count(in: asking) > 0)
            await database.close()
            try await eventually { try await NodeSessions.count(in: asking) == 0 }
            await asking.close()
        }
    }
}

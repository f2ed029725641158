import ClusterState
import Postgres
import Raft
import SwiftProtobuf
import Telemetry
import TestSupport
import Testing

@testable import Storage

extension LoggedState {
    mutating func delete(_ id: String, tenant: String = "default") throws {
        try request(.taskDeleted(.with { ($0.taskID, $0.requestedBy) = (id, "bob") }), tenant: tenant)
    }

    var identity: ClusterIdentity { ClusterIdentity(clusterID: state.clusterID ?? "", generation: state.generation) }
}

@Suite("Deleting tasks in PostgreSQL")
struct DeletionTests {
    private static let tables = [
        "tasks", "task_executions", "task_events", "task_feedback", "ml_training_data", "integration_deliveries",
        "notifications",
    ]

    private func finish(_ id: String, result: String = "{}", in log: inout LoggedState) throws {
        try log.submit(id) { $0.title = "about \(id)" }
        try log.run(id, result: result)
        try log.request(.feedbackGiven(.with { ($0.taskID, $0.feedback.comment) = (id, "private") }))
    }

    private func writeAll(_ log: inout LoggedState, _ database: Database) async throws {
        for batch in try await database.project(log) { try log.propose(.persisted(batch.persisted)) }
        try await database.projectHistory(&log)
        #expect(try await LearningStore(pool: database.pool).write(log.state, through: log.state.revision))
    }

    private func deliver(_ id: String, _ state: ClusterState, _ database: Database) async throws {
        let row = """
            [{"tenant": "default", "delivery_id": "d\(id)", "platform": "callback", "action": "post", "status": "delivered",
            "source": "task", "task_id": "\(id)", "marker": "m", "attempts": 1, "exchanges": [], "revision": 1,
            "created_at": "2027-01-01", "updated_at": "2027-01-01"}]
            """
        try await IntegrationTables(pool: database.pool).writeDeliveries(Array(row.utf8), about: [key(id)], in: state)
    }

    /// The tables that have a row of the task.
    private func traces(of id: String, _ database: Database) async throws -> [String] {
        var found: [String] = []
        for table in Self.tables
        where try await database.count("SELECT count(*) FROM \(table) WHERE task_id = '\(id)'") > 0 {
            found.append(table)
        }
        return found
    }

    @Test("a deletion clears every table, and a late write does not bring a row back")
    func clears() async throws {
        var log = try LoggedState()
        try finish("gone", result: #"{"findings_list":{"id":"own"}}"#, in: &log)
        try finish("odd", result: #"{"findings_list":"x\u0000"}"#, in: &log)
        try finish("greedy", result: #"{"findings_list":{"id":"foreign"}}"#, in: &log)
        try finish("kept", in: &log)
        try log.act(5)
        try await Database.with { database in
            try await writeAll(&log, database)
            for id in ["gone", "kept"] { try await deliver(id, log.state, database) }
            _ = try await database.pool.query(
                """
                INSERT INTO files SELECT id, 'findings', 'default', owner, 'f', 0, 'x', now(), now()
                FROM (VALUES ('own', 'alice'), ('foreign', 'bob')) f (id, owner)
                """)
            #expect(try await traces(of: "gone", database) == Self.tables)
            try log.request(.feedbackGiven(.with { ($0.taskID, $0.feedback.scorePpm) = ("gone", 5) }))
            let before = log.state
            for id in ["gone", "odd", "greedy"] { try log.delete(id) }
            let listed = try await database.queries.list(TaskListQuery(TaskFilter(tenant: "default")), over: log.state)
            #expect(
                listed.tasks.map(\.key.id) == ["kept"] && listed.total == 1, "hidden before PostgreSQL has deleted them"
            )
            try await writeAll(&log, database)
            try await deliver("gone", before, database)
            _ = try await LearningStore(pool: database.pool).write(before, through: before.revision)
            #expect(try await traces(of: "gone", database) == [])
            #expect(try await traces(of: "kept", database) == Self.tables)
            #expect(
                try await database.pool.query("SELECT file_id FROM files").map { try $0.decode(at: 0) } == ["foreign"])
            #expect(log.outbox.isEmpty)
            while try await Maintenance(pool: database.pool).fold(of: log.identity) > 0 {}
            #expect(try await database.count("SELECT count(*) FROM word_counts") == 2, "about, kept")
            let state = log.state
            #expect(try await database.audit.verify(of: log.identity, against: { state }).fault == nil)
        }
    }

    @Test("a task that is deleted before it was written leaves nothing")
    func neverWritten() async throws {
        var log = try LoggedState()
        try finish("gone", in: &log)
        try log.delete("gone")
        try await Database.with { database in
            try await writeAll(&log, database)
            #expect(try await traces(of: "gone", database) == [])
            #expect(try await database.count("SELECT count(*) FROM task_deletions WHERE deleted_by = 'bob'") == 1)
        }
    }

    @Test("a deletion is repeated in a PostgreSQL that has gone back in time")
    func repeated() async throws {
        var log = try LoggedState()
        try finish("gone", in: &log)
        let backup = try await Database.with { database in
            try await writeAll(&log, database)
            return database.name
        }
        try log.delete("gone")
        try await Database.with(template: backup) { try await writeAll(&log, $0) }
        try await Database.with(template: backup) { database in
            #expect(try await traces(of: "gone", database).contains("tasks"))
            let watermark = try await database.projection.watermark(of: log.identity)
            #expect(watermark < log.state.projectedThrough)
            try log.propose(.projectionRewound(.with { ($0.generation, $0.throughRevision) = (1, watermark.rawValue) }))
            try await writeAll(&log, database)
            #expect(try await traces(of: "gone", database) == [])
        }
    }

    @Test("retention deletes finished tasks and events before the cutoff in batches, and nothing else")
    func retention() async throws {
        var log = try LoggedState()
        try log.submit("unfinished") { $0.autoExecute = false }
        for number in 0...Maintenance.expiryBatch { try finish("old\(number)", in: &log) }
        let first = WallTime(microsecondsSince1970: Int64(log.wallTime))
        try finish("middle", in: &log)
        let second = WallTime(microsecondsSince1970: Int64(log.wallTime))
        try finish("young", in: &log)
        try await Database.with { database in
            try await writeAll(&log, database)
            let (maintenance, cluster) = (Maintenance(pool: database.pool), log.identity)
            func batches(_ batch: () async throws -> Int) async throws -> [Int] {
                var counts: [Int] = []
                while counts.last != 0 { counts.append(try await batch()) }
                return counts
            }
            let firstPage = try await maintenance.expiredTasks(before: first, of: cluster)
            let nextPage = try await maintenance.expiredTasks(before: first, after: firstPage.last, of: cluster)
            #expect(nextPage.count == 1)
            #expect(Set((firstPage + nextPage).map(\.key)).count == Maintenance.expiryBatch + 1)
            func expireTasks() async throws -> Int {
                let tasks = try await maintenance.expiredTasks(before: first, of: cluster).map(\.key)
                return try await maintenance.expire(
                    tasks + [key("young"), key("unfinished")], before: first, of: cluster)
            }
            #expect(
                try await batches { try await maintenance.expireEvents(before: second, of: cluster) } == [
                    Maintenance.expiryBatch, 2, 0,
                ])
            #expect(try await database.count("SELECT count(DISTINCT task_id) FROM task_events") == 2)
            #expect(try await database.events.isIncomplete(key("middle"), of: cluster))
            #expect(try await !database.events.isIncomplete(key("young"), of: cluster))
            let version = try await database.figures.version(of: cluster)
            #expect(try await batches(expireTasks) == [Maintenance.expiryBatch, 1, 0])
            #expect(try await database.figures.version(of: cluster) != version)
            #expect(try await traces(of: "old0", database) == [])
            #expect(try await database.count("SELECT count(*) FROM tasks") == 3)
            #expect(try await maintenance.pruneDeletions(before: WallTime(microsecondsSince1970: 0), of: cluster) == 0)
            let future = WallTime(microsecondsSince1970: .max).clamped
            #expect(
                try await batches { try await maintenance.pruneDeletions(before: future, of: cluster) } == [250, 1, 0])
            #expect(try await database.count("SELECT deletions_pruned_through FROM projection") == 251)
            let stranger = ClusterIdentity(clusterID: "another", generation: 1)
            let error = try await storageError {
                _ = try await maintenance.expire([key("middle")], before: second, of: stranger)
            }
            #expect(error == .foreignDatabase(clusterID: cluster.clusterID))
        }
    }

    @Test("the service role of an upgraded database may delete tasks, but not audit records")
    func upgradedRole() async throws {
        var log = try LoggedState()
        try finish("gone", in: &log)
        try await Database.with(machineVersion: ClusterState.accessSince) { database in
            let (role, url) = ("service_\(database.name)", database.server.connectionString(database: database.name))
            _ = try await database.pool.query("CREATE ROLE \(role)")
            _ = try await database.pool.query(
                "GRANT SELECT, INSERT, UPDATE ON projection, tasks, task_executions, task_events TO \(role)")
            let service = try Database(name: database.name, server: database.server)
            _ = try await service.writer.query("SET ROLE \(role)")
            try await StorageSchema.migrate(
                as: PostgresConfiguration(connectionString: url), for: service.writer, logger: .silent)
            for batch in try await service.project(log) { try log.propose(.persisted(batch.persisted)) }
            try log.delete("gone")
            try await service.project(log)
            #expect(try await Maintenance(pool: service.writer).fold(of: log.identity) == 4)
            try await DirectoryTables(pool: service.writer).replace(
                with: [:], asOf: log.state.revision, of: log.identity)
            #expect(try await database.count("SELECT count(*) FROM tasks") == 0)
            #expect(try await database.count("SELECT has_table_privilege('\(role)', 'audit_logs', 'DELETE')::int") == 0)
            await service.close()
        }
    }

    @Test("the audit chain is behind while PostgreSQL lacks records that it had")
    func auditBehind() async throws {
        var log = try LoggedState()
        try log.act(3)
        try await Database.with { database in
            try await database.projectHistory(&log)
            try log.act(1)
            #expect(try await !database.audit.isBehind(log.state))
        }
        try await Database.with { database in
            #expect(try await database.audit.isBehind(log.state))
            try await database.projectHistory(&log)
            #expect(try await !database.audit.isBehind(log.state))
        }
    }
}

import AgentRuntime
import Automation
import ClusterState
import Foundation
import LoopbackServer
import Postgres
import Raft
import Storage
import SwiftProtobuf
import Synchronization
import TestSupport
import Testing

@testable import Node
@testable import Orchestration

@Suite("mirrors in PostgreSQL")
struct MirrorTests {
    /// Runs `body` with a migrated database that the host's cluster has claimed.
    private func withDatabase(_ body: (MockDutyHost, PostgresPool) async throws -> Void) async throws {
        let host = try MockDutyHost()
        let server = try await PostgresServer.shared()
        let logger = DutyLogRecorder().logger
        func connect(to database: String) throws -> PostgresPool {
            PostgresPool(
                configuration: try PostgresConfiguration(connectionString: server.connectionString(database: database)),
                connections: 1, logger: logger)
        }
        let name = "mirror_\(UInt32.random(in: .min ... .max))"
        let admin = try connect(to: "postgres")
        _ = try await admin.query("CREATE DATABASE \(name)")
        await admin.close()
        let pool = try connect(to: name)
        do {
            try await StorageSchema.migrate(pool, machineVersion: host.state.machineVersion)
            let identity = try #require(ClusterIdentity(host.state))
            _ = try await TaskProjection(pool: pool, logger: logger).watermark(of: identity)
            try await body(host, pool)
        } catch {
            Issue.record(error)
        }
        await pool.close()
    }

    private func users(in pool: PostgresPool) async throws -> [String] {
        try await pool.query("SELECT username FROM users ORDER BY username").map { try $0.decode("username") }
    }

    private func rejectInserts(into table: String, of pool: PostgresPool) async throws {
        _ = try await pool.query(
            "CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'rejected'; END $$")
        _ = try await pool.query("CREATE TRIGGER reject BEFORE INSERT ON \(table) EXECUTE FUNCTION reject()")
    }

    @Test("the directory is copied only as far as a quorum has confirmed the state")
    func directory() async throws {
        try await withDatabase { host, pool in
            let beforeAnn = host.state.index
            host.conditions.withLock { $0.confirmedIndex = beforeAnn }
            try host.addUser("ann")
            let beforeBob = host.state.index
            let mirror = DirectoryProjector(catalog: AgentCatalog([]), tables: DirectoryTables(pool: pool))
            try await host.running(mirror.duty(on: host)) {
                // The second read shows that a whole pass has ended.
                #expect(await eventually { host.conditions.withLock { $0.confirmedIndexReads } >= 2 })
                let unconfirmed = try await users(in: pool)
                #expect(unconfirmed.isEmpty)
                // As under load, the state moves on before the confirmation arrives.
                try host.addUser("bob")
                host.conditions.withLock { $0.confirmedIndex = beforeBob }
                #expect(await TestNodes.eventually { try await users(in: pool) == ["ann"] })
                host.conditions.withLock { $0.confirmedIndex = nil }
                #expect(await TestNodes.eventually { try await users(in: pool) == ["ann", "bob"] })
            }
        }
    }

    @Test("a permanent SQL failure in the copy of deliveries is a warning")
    func deliveries() async throws {
        try await withDatabase { host, pool in
            try await rejectInserts(into: "integrations", of: pool)
            try await host.running(IntegrationProjector(tables: IntegrationTables(pool: pool)).duty(on: host)) {
                #expect(await eventually { !host.log.lines.events.isEmpty })
            }
            #expect(host.log.lines.events.first == "warning: cannot write deliveries to PostgreSQL")
        }
    }

    @Test("a permanent SQL failure in the copy of learning data is a warning")
    func learning() async throws {
        try await withDatabase { host, pool in
            try await rejectInserts(into: "ml_models", of: pool)
            var checkpoint = ModelCheckpoint()
            checkpoint.generation = 1
            checkpoint.models = Data([1])
            try host.apply(.modelCheckpoint(checkpoint))
            try await host.running(LearningMirror(store: LearningStore(pool: pool)).duty(on: host)) {
                #expect(await eventually { !host.log.lines.events.isEmpty })
            }
            #expect(host.log.lines.events.first == "warning: cannot write examples to PostgreSQL")
        }
    }
}

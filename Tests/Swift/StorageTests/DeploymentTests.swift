import Foundation
import Logging
import LoopbackServer
import Postgres
import Storage
import TestSupport
import Testing

@Suite("PostgreSQL as it is deployed")
struct DeploymentTests {
    private static let pgbouncer = "/usr/sbin/pgbouncer"

    private func withPool(_ connectionString: String, _ body: (PostgresPool) async throws -> Void) async throws {
        var limits = PostgresLimits()
        limits.defaultDeadline = .seconds(60)
        let configuration = try PostgresConfiguration(connectionString: connectionString, limits: limits)
        let pool = PostgresPool(configuration: configuration, connections: 3, logger: .silent)
        do {
            try await body(pool)
        } catch {
            await pool.close()
            throw error
        }
        await pool.close()
    }

    private func create(_ statements: String...) async throws -> PostgresServer {
        let server = try await PostgresServer.shared()
        try await withPool(server.connectionString()) { pool in
            for statement in statements { _ = try await pool.query(statement) }
        }
        return server
    }

    private func refusal(_ pool: PostgresPool) async -> String {
        do throws(StorageError) {
            try await StorageSchema.migrate(pool)
            return ""
        } catch {
            return error.description
        }
    }

    @Test("a new database in another encoding is refused by name, and one that is in use is not")
    func encoding() async throws {
        let server = try await create("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
        try await withPool(server.connectionString(database: "latin")) { pool in
            #expect(await refusal(pool).hasPrefix("the database's encoding is LATIN1"))
            try await PostgresMigrator(StorageSchema.migrations).migrate(pool, through: 2)
            #expect(await refusal(pool) == "")
            let found = try await DatabaseRequirements(of: pool)
            #expect(found.encodingFault != nil && found.privilegeFault == nil)
        }
    }

    @Test("a role that may not create tables is named")
    func privileges() async throws {
        let server = try await create("CREATE DATABASE locked", "CREATE ROLE guest LOGIN PASSWORD 'guest'")
        let owner = server.connectionString(database: "locked")
        try await withPool(owner) { _ = try await $0.query("REVOKE CREATE ON SCHEMA public FROM PUBLIC") }
        try await withPool(owner + " user=guest password=guest") { pool in
            #expect(await refusal(pool).hasPrefix("the role guest may not create tables"))
        }
    }

    @Test(
        "behind PgBouncer in transaction mode, statements run and nothing stays in the server's sessions",
        .enabled(if: FileManager.default.isExecutableFile(atPath: pgbouncer), "needs pgbouncer"))
    func pooler() async throws {
        let server = try await create("CREATE DATABASE pooled")
        let (folder, port) = (try TemporaryFolder(), try TestPort.next())
        try """
        [databases]
        pooled = host=127.0.0.1 port=\(server.port) user=amas password='\(PostgresServer.password)'
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = \(port)
        unix_socket_dir =
        auth_type = any
        pool_mode = transaction
        default_pool_size = 2
        \(getuid() == 0 ? "user = nobody" : "")
        """.write(toFile: folder.path + "/pool.ini", atomically: true, encoding: .utf8)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: Self.pgbouncer)
        process.arguments = ["-q", folder.path + "/pool.ini"]
        try process.start()
        defer { kill(process.processIdentifier, SIGKILL) }
        try await withPool("host=127.0.0.1 port=\(port) user=any dbname=pooled connect_timeout=20") { pool in
            let deadline = ContinuousClock.now + .seconds(60)
            while (try? await pool.query("SELECT 1")) == nil, ContinuousClock.now < deadline {
                try await Task.sleep(for: .milliseconds(50))
            }
            let applied = try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<3 { group.addTask { try await StorageSchema.migrate(pool).count } }
                return try await group.reduce(0, +)
            }
            #expect(applied == StorageSchema.migrations.count)
            let sum = try await withThrowingTaskGroup(of: Int.self) { group in
                for number in 1...40 {
                    group.addTask {
                        try await pool.query("SELECT $1::int8 FROM pg_sleep(0.002)", [.int8(Int64(number))])[0]
                            .decode(at: 0)
                    }
                }
                return try await group.reduce(0, +)
            }
            #expect(sum == 820)
            let left = try await pool.query(
                """
                SELECT (SELECT count(*) FROM pg_prepared_statements) + (
                    SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database
                    WHERE l.locktype = 'advisory' AND d.datname = 'pooled') AS held,
                    current_setting('statement_timeout') AS timeout
                """)[0]
            #expect(try left.decode("held", as: Int.self) == 0 && left.decode("timeout", as: String.self) == "0")
        }
        withExtendedLifetime(folder) {}
    }
}

import ClusterState
import Postgres
import Storage
import SwiftProtobuf
import Testing
import TestSupport

/// What somebody with all rights in PostgreSQL could do to the audit chain.
private enum Tampering: CaseIterable {
    case changedLine, changedHash, removed, removedAndClosed, putIn, swapped, moved, cutOff

    /// Returns the number of the first record that is then wrong.
    func apply(to pool: PostgresPool, records count: Int, _ random: inout SeededGenerator) async throws -> UInt64 {
        let number = 1 + random.below(count)
        let one: PostgresValue = .int8(Int64(number))
        switch self {
        case .changedLine: try await changeLine(number, in: pool, &random)
        case .changedHash:
            _ = try await pool.query(
                """
                UPDATE audit_logs SET hash = set_byte(hash, $2::integer, get_byte(hash, $2::integer) # $3::integer)
                WHERE number = $1
                """, [one, .int8(Int64(random.below(32))), .int8(Int64(1 + random.below(255)))])
        case .removed: _ = try await pool.query("DELETE FROM audit_logs WHERE number = $1", [one])
        case .removedAndClosed:
            _ = try await pool.query("DELETE FROM audit_logs WHERE number = $1", [one])
            try await shift(from: number, by: -1, in: pool)
        case .putIn:
            let place = 1 + random.below(count + 1)
            let other = 1 + (place + random.below(count - 1)) % count
            let copy = try await pool.query(
                "SELECT line, hash FROM audit_logs WHERE number = $1", [.int8(Int64(other))])[0]
            try await shift(from: place, by: 1, in: pool)
            _ = try await pool.query(
                "INSERT INTO audit_logs (generation, number, line, hash) VALUES (1, $1, $2, $3)",
                [.int8(Int64(place)), .json(try copy.decode("line")), .bytea(try copy.decode("hash"))])
            return UInt64(place)
        case .swapped:
            let other = 1 + (number + random.below(count - 1)) % count
            _ = try await pool.query(
                """
                UPDATE audit_logs a SET line = b.line, hash = b.hash FROM audit_logs b
                WHERE a.number IN ($1, $2) AND b.number = $1 + $2 - a.number
                """, [one, .int8(Int64(other))])
            return UInt64(min(number, other))
        case .moved:
            _ = try await pool.query("UPDATE audit_logs SET number = number + 1000000 WHERE number = $1", [one])
        case .cutOff: _ = try await pool.query("DELETE FROM audit_logs WHERE number >= $1", [one])
        }
        return UInt64(number)
    }

    /// One byte, so that the line is still JSON: nothing else gets in.
    private func changeLine(_ number: Int, in pool: PostgresPool, _ random: inout SeededGenerator) async throws {
        let row = try await pool.query("SELECT line FROM audit_logs WHERE number = $1", [.int8(Int64(number))])[0]
        let line = Array(try row.decode("line", as: String.self).utf8)
        while true {
            var changed = line
            changed[random.below(line.count)] = UInt8(0x20 + random.below(95))
            guard changed != line, let text = String(validating: changed, as: UTF8.self) else { continue }
            do {
                _ = try await pool.query(
                    "UPDATE audit_logs SET line = $2 WHERE number = $1", [.int8(Int64(number)), .json(text)])
                return
            } catch PostgresError.server {
                continue
            }
        }
    }

    /// In two steps: no two may have one number in between.
    private func shift(from number: Int, by difference: Int, in pool: PostgresPool) async throws {
        _ = try await pool.query(
            "UPDATE audit_logs SET number = number + 1000000 + $2 WHERE number >= $1",
            [.int8(Int64(number)), .int8(Int64(difference))])
        _ = try await pool.query("UPDATE audit_logs SET number = number - 1000000 WHERE number > 1000000")
    }
}

@Suite("The audit chain in PostgreSQL")
struct AuditChainTests {
    /// A state that has let go of what PostgreSQL has.
    private func log(records count: Int) throws -> LoggedState {
        var limits = Limits()
        limits.auditGraceRecords = 0
        var log = try LoggedState(limits: limits)
        try log.act(count)
        return log
    }

    private func verdict(
        _ database: Database, _ log: LoggedState, after number: UInt64 = 0,
        voucher: (String) async -> AuditVoucher = { _ in .none }
    ) async throws -> AuditVerdict {
        let (cluster, state) = (try #require(ClusterIdentity(log.state)), log.state)
        return try await database.audit.verify(
            of: cluster, after: number, against: { () async throws(StorageError) in state }, voucher: voucher)
    }

    /// Runs `body` with the rights of somebody who owns the table, on a chain that can be put back.
    private func withoutGuard(
        _ database: Database, _ body: (_ restore: () async throws -> Void) async throws -> Void
    ) async throws {
        _ = try await database.pool.query("ALTER TABLE audit_logs DISABLE TRIGGER USER")
        _ = try await database.pool.query(
            "CREATE TABLE untouched AS SELECT generation, number, line, hash FROM audit_logs")
        try await body {
            _ = try await database.pool.pipeline([
                PostgresStatement("DELETE FROM audit_logs"),
                PostgresStatement(
                    "INSERT INTO audit_logs (generation, number, line, hash) SELECT * FROM untouched"),
            ])
        }
    }

    @Test("whatever is changed, the first record that is wrong is named", arguments: seeds(1...4))
    func tampering(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let count = 40
        var log = try log(records: count)
        try await Database.with { database in
            try await database.projectHistory(&log)
            #expect(log.state.auditRecords(from: 0, limit: 1).isEmpty)
            try await withoutGuard(database) { restore in
                for tampering in Tampering.allCases + Tampering.allCases.shuffled(using: &random) {
                    let before = try await verdict(database, log)
                    #expect(before.fault == nil && before.soundRecords == UInt64(count))
                    let first = try await tampering.apply(to: database.pool, records: count, &random)
                    let after = try await verdict(database, log)
                    #expect(after.fault?.number == first, "\(tampering): \(String(describing: after.fault))")
                    try await restore()
                }
            }
        }
    }

    /// Changes a record, and makes all hashes behind it anew.
    private func forge(_ number: UInt64, in pool: PostgresPool) async throws {
        var place = AuditPlace.start
        for row in try await pool.query("SELECT number, line FROM audit_logs ORDER BY number") {
            var line: String = try row.decode("line")
            if place.number + 1 == number { line = line.replacing("thing", with: "thang") }
            place = place.next(line)
            _ = try await pool.query(
                "UPDATE audit_logs SET line = $2, hash = $3 WHERE number = $1",
                [.int8(Int64(place.number)), .json(line), .bytea(place.hash.bytes)])
        }
    }

    @Test("a chain with all hashes made anew is not that of the cluster, nor that of its checkpoints")
    func forged() async throws {
        var log = try log(records: 30)
        var walk = AuditWalk()
        for (number, record) in log.state.auditRecords(from: 1, limit: 20) {
            #expect(walk.take(number, record.line) == nil)
        }
        let signed = walk.place
        // Knows the last ten, as a cluster does for a while.
        var mindful = log
        try await Database.with { database in
            try await database.projectHistory(&log)
            try mindful.propose(.persisted(.with { ($0.generation, $0.throughAudit) = (1, 20) }))
            try await withoutGuard(database) { _ in
                try await forge(12, in: database.pool)
                #expect(try await verdict(database, log).fault == AuditFault(.contradicted, at: 30))
                #expect(try await verdict(database, mindful).fault == AuditFault(.contradicted, at: 21))
                let checked = try await verdict(database, log) { line in
                    AuditLine.member("number", of: line) == "25" ? .place(signed) : .none
                }
                #expect(checked.fault == AuditFault(.contradicted, at: 20))
            }
        }
    }

    @Test("behind records that are lost the rest can be verified, and whoever changes it is still found out")
    func behindGap() async throws {
        var log = try log(records: 30)
        try await Database.with { database in
            try await database.projectHistory(&log)
            try await withoutGuard(database) { _ in
                _ = try await database.pool.query("DELETE FROM audit_logs WHERE number BETWEEN 6 AND 10")
                let whole = try await verdict(database, log)
                #expect(whole.fault == AuditFault(.missing, at: 6) && whole.nextPresent == 11)
                #expect(try await verdict(database, log, after: 10).fault == AuditFault(.missing, at: 10))
                // Checkpoints about what is lost, and those whose key is, say nothing.
                let rest = try await verdict(database, log, after: 11) { line in
                    line.contains("thing/11") ? .place(AuditPlace(number: 9, hash: .zero)) : .unsigned
                }
                #expect(rest.fault == nil && rest.soundRecords == 19 && rest.checkpoints == 0)
                _ = try await database.pool.query("UPDATE audit_logs SET line = '{}' WHERE number = 20")
                #expect(try await verdict(database, log, after: 11).fault == AuditFault(.changed, at: 20))
            }
        }
    }

    @Test("records that only the state has are part of the chain")
    func live() async throws {
        var log = try log(records: 10)
        try await Database.with { database in
            #expect(try await verdict(database, log).soundRecords == 10)
            try await database.projectHistory(&log)
            try log.act(5)
            let later = try await verdict(database, log)
            #expect(later.fault == nil && later.soundRecords == 15)
        }
    }

    @Test("a recovered cluster goes on where it was; what others had written beyond is no part of the chain")
    func recovered() async throws {
        var lost = try log(records: 10)
        var survivor = lost
        let backup = lost.state
        try lost.act(4)
        try survivor.propose(.generationRaised(.with { $0.generation = 2 }))
        try await Database.with { database in
            try await database.projectHistory(&lost)
            #expect(try await verdict(database, survivor).fault == nil)
            try survivor.act(2)
            #expect(try await verdict(database, survivor).soundRecords == 12)
            try await database.projectHistory(&survivor)
            let later = try await verdict(database, survivor)
            #expect(later.fault == nil && later.soundRecords == 12)
            let cluster = try #require(ClusterIdentity(survivor.state))
            for order in [AuditQuery.Order.oldestFirst, .newestFirst] {
                let records = try await database.audit.records(AuditQuery(order), of: cluster)
                #expect(records.map(\.number).sorted() == Array(1...12))
            }
            #expect(try await database.count("SELECT count(*) FROM audit_logs") == 16)
            var limits = StorageLimits().patient
            limits.pageRecords = 2
            let since = try await AuditQueries(pool: database.pool, limits: limits)
                .lines(
                    exceptActions: ["user.login"], afterRecord: backup.auditHead.number, generation: backup.generation,
                    of: cluster)
            #expect(since.map { AuditLine.member("number", of: $0) } == ["12", "14", "12"])
        }
    }

    @Test("records are found by who, what, result and time, in both orders, page by page")
    func queries() async throws {
        var log = try log(records: 60)
        let all = log.state.auditRecords(from: 1, limit: .max).map(\.record.line)
        try await Database.with { database in
            try await database.projectHistory(&log)
            let cluster = try #require(ClusterIdentity(log.state))
            let filters: [((inout AuditQuery) -> Void, (String) -> Bool)] = [
                ({ _ in }, { _ in true }),
                ({ $0.actor = "çédille" }, { AuditLine.member("actor", of: $0) == "çédille" }),
                ({ $0.action = "user.login" }, { AuditLine.member("action", of: $0) == "user.login" }),
                ({ $0.result = .refused }, { AuditLine.member("result", of: $0) == "refused" }),
                ({ $0.tenant = "others" }, { _ in false }),
                (
                    {
                        $0.actor = "bob"
                        $0.result = .done
                    }, { $0.contains("bob") && $0.contains("done") }
                ),
            ]
            for (filter, isWanted) in filters {
                let wanted = all.filter(isWanted)
                for order in [AuditQuery.Order.oldestFirst, .newestFirst] {
                    var (query, found) = (AuditQuery(order, limit: 7), [String]())
                    filter(&query)
                    while true {
                        let page = try await database.audit.records(query, of: cluster)
                        found += page.map(\.line)
                        guard page.count == query.limit else { break }
                        query.after = page.last?.number
                    }
                    #expect(found == (order == .oldestFirst ? wanted : wanted.reversed()))
                }
            }
            #expect(
                try await storageError { _ = try await database.audit.records(AuditQuery(limit: 0), of: cluster) }
                    == .invalidQuery(field: "limit"))
        }
    }

    @Test("records cannot be changed, removed or cut off, not even by the owner of the table")
    func kept() async throws {
        var log = try log(records: 3)
        try await Database.with { database in
            try await database.projectHistory(&log)
            for statement in [
                "UPDATE audit_logs SET line = '{}'", "DELETE FROM audit_logs", "TRUNCATE audit_logs",
            ] {
                await #expect(throws: PostgresError.self) { try await database.pool.query(statement) }
            }
            #expect(try await verdict(database, log).fault == nil)
        }
    }

    @Test(
        "a service whose role owns nothing waits for its grants, can then write all that it must, and only add to the chain"
    )
    func roles() async throws {
        var log = try log(records: 3)
        try log.submit("t")
        let role = "service_\(UInt32.random(in: .min ... .max))"
        try await Database.with { database in
            _ = try await database.pool.query("CREATE ROLE \(role) LOGIN PASSWORD 'simple'")
            let address = "host=127.0.0.1 port=\(database.server.port) dbname=\(database.name) connect_timeout=20"
            let service = PostgresPool(
                configuration: try PostgresConfiguration(
                    connectionString: "\(address) user=\(role) password=simple"), connections: 1, logger: .silent)
            let owner = try PostgresConfiguration(
                connectionString: database.server.connectionString(database: database.name))
            let cluster = try #require(ClusterIdentity(log.state))
            let early = await #expect(throws: StorageError.self) {
                try await TaskQueries(pool: service).task(key("t"), of: cluster)
            }
            #expect(early?.label == "unavailable")
            for _ in 0..<2 { try await StorageSchema.migrate(as: owner, for: service, logger: .silent) }

            let projection = TaskProjection(pool: service, logger: .silent, limits: StorageLimits().patient)
            let watermark = try await projection.watermark(of: cluster)
            let mark = try await projection.historyMark(in: log.state)
            let history = HistoryBatch(after: mark, of: log.state, through: log.state.index)
            _ = try await projection.write(log.outbox, of: log.state, after: watermark, history: history)
            #expect(try await TaskQueries(pool: service).task(key("t"), of: cluster) != nil)
            #expect(try await verdict(database, log).fault == nil)
            for statement in [
                "UPDATE audit_logs SET line = '{}'", "DELETE FROM audit_logs", "TRUNCATE audit_logs",
                "ALTER TABLE audit_logs DISABLE TRIGGER USER", "DROP TABLE audit_logs", "UPDATE task_events SET kind = ''",
            ] {
                await #expect(throws: PostgresError.self) { try await service.query(statement) }
            }
            await service.close()
        }
    }

    @Test("a migration and the grants on its tables commit together")
    func atomicGrants() async throws {
        try await Database.with(machineVersion: ClusterState.workersSince) { database in
            let (role, url) = ("service_\(database.name)", database.server.connectionString(database: database.name))
            _ = try await database.pool.query("CREATE ROLE \(role)")
            _ = try await database.writer.query("SET ROLE \(role)")
            try await StorageSchema.migrate(
                as: PostgresConfiguration(connectionString: url), for: database.writer, logger: .silent)
            // A grant rewrites the table's row in pg_class, and xmin is the transaction that wrote a row.
            let rows = try await database.pool.query(
                """
                SELECT c.xmin = m.xmin AND has_table_privilege($1::text, c.oid, 'INSERT')
                FROM pg_class c, schema_migrations m WHERE c.relname = 'file_objects' AND m.version = 15
                """, [.text(role)])
            #expect(try rows[0].decode(at: 0) as Bool)
            // A request that waits for a migration reads this table as the service.
            #expect(try await database.writer.query("TABLE schema_migrations").count == StorageSchema.migrations.count)
        }
    }
}

import FoundationEssentials
import Raft
import SwiftProtobuf
import Testing

@testable import ClusterState

extension Cluster {
    /// Proposes a command that somebody has asked for.
    @discardableResult
    fileprivate mutating func ask(
        _ body: Command.OneOf_Body, _ change: (inout Act) -> Void = { _ in }, sequence: UInt64? = nil
    ) throws -> Applied {
        var command = Command(body)
        command.act = .creation
        change(&command.act)
        return try apply(
            Envelope(
                command: command, session: sequence == nil ? nil : session, sequence: sequence ?? 0,
                floor: sequence == nil ? 0 : 1, tenant: "default"
            ).encoded())
    }

    fileprivate var lines: [String] { state.auditRecords(from: 0, limit: .max).map(\.record.line) }

    @discardableResult
    fileprivate mutating func persist(through number: UInt64) throws -> Applied {
        try propose(.persisted(.with { ($0.generation, $0.throughAudit) = (1, number) }))
    }
}

extension Act {
    fileprivate static var creation: Act {
        .with {
            $0.actor = "alice"
            $0.action = "task.create"
            $0.resource = "task/a"
            $0.address = "10.0.0.1"
            $0.requestID = "r1"
        }
    }

    fileprivate static var refusal: Act {
        .with {
            $0.actor = "mallory"
            $0.action = "task.list"
            $0.resultCode = .refused
            $0.count = 7
        }
    }
}

private func submission(_ id: String) -> Command.OneOf_Body {
    .submitTask(
        .with {
            $0.taskID = id
            $0.spec = .simple
        })
}

@Suite("The audit chain")
struct AuditTests {
    private func cluster(_ change: (inout Limits) -> Void = { _ in }) throws -> Cluster {
        var limits = Limits()
        change(&limits)
        return try Cluster(nodes: 1, limits: limits, version: ClusterState.accessSince)
    }

    @Test("a record's bytes and its hash never change")
    func format() throws {
        var cluster = try cluster()
        try cluster.ask(submission("a"))
        let record = try #require(cluster.state.auditRecords(from: 1, limit: 1).first?.record)
        #expect(
            record.line == """
                {"number":1,"time_us":1000000000007,"revision":281474976710659,"tenant":"default","actor":"alice",\
                "action":"task.create","resource":"task/a","result":"done","count":1,"address":"10.0.0.1",\
                "request_id":"r1","details":""}
                """)
        #expect(
            StateHash(bytes: record.hash)?.description
                == "2a351f01ca57e701c3b5935d3cae019e5ad11a35818949f4bd50284a5f0f8c3b")
        #expect(record.revision == (try cluster.task("a").revision))
    }

    @Test("each hash is that of the hash before and the line, and the head is the last one")
    func formula() throws {
        var cluster = try cluster()
        for number in 0..<20 { try cluster.ask(submission("t\(number)")) }
        var hash = [UInt8](repeating: 0, count: 32)
        for (number, record) in cluster.state.auditRecords(from: 1, limit: .max) {
            hash = SHA256.hash(hash + Array(record.line.utf8)).bytes
            #expect([UInt8](record.hash) == hash, "record \(number)")
        }
        #expect(cluster.state.auditHead == AuditHead(number: 20, hash: hash, persistedNumber: 0))
    }

    @Test("a command and its record are one entry, and a repeated command has one")
    func once() throws {
        var cluster = try cluster()
        let first = try cluster.ask(submission("a"), sequence: 1)
        let second = try cluster.ask(submission("a"), sequence: 1)
        #expect(second.isDuplicate && second.outcome == first.outcome)
        #expect(cluster.lines.count == 1)
    }

    @Test("what apply rejects is recorded as failed, with the reason")
    func failed() throws {
        var cluster = try cluster()
        #expect(try cluster.ask(.cancelTask(.with { $0.taskID = "none" })).rejection == .unknownTask)
        let line = try #require(cluster.lines.first)
        #expect(AuditLine.member("result", of: line) == "failed")
        #expect(AuditLine.member("details", of: line) == "unknown_task")
    }

    @Test("acts without a command are recorded with their result and count, all of a command or none")
    func acts() throws {
        var cluster = try cluster()
        #expect(
            try cluster.propose(.audited(.with { $0.acts = [.refusal, .refusal] })).outcome == .done(count: 2))
        #expect(cluster.lines.allSatisfy { $0.contains(#""result":"refused","count":7"#) })
        let rejected = try cluster.propose(.audited(.with { $0.acts = [.refusal, .creation] }))
        #expect(rejected.rejection == .invalid(field: "act.result_code"))
        #expect(cluster.lines.count == 2)
    }

    @Test("what strangers cause fills half of the table; what users do always finds room, and the oldest record goes")
    func full() throws {
        var cluster = try cluster { ($0.auditRecords, $0.auditGraceRecords) = (4, 0) }
        for id in ["a", "b"] { try cluster.ask(submission(id)) }
        guard case .overloaded = try cluster.propose(.audited(.with { $0.acts = [.refusal] })).rejection else {
            Issue.record("taken beyond their half")
            return
        }
        for id in ["c", "d", "e"] { #expect(try cluster.ask(submission(id)).rejection == nil) }
        #expect(cluster.lines.count == 4)
        #expect(cluster.state.auditHead.number == 5 && cluster.state.auditHead.persistedNumber == 1)
        try cluster.persist(through: 4)
        #expect(try cluster.propose(.audited(.with { $0.acts = [.refusal] })).rejection == nil)
    }

    @Test("what PostgreSQL has goes, but for the newest, within the bounds of an entry")
    func persisted() throws {
        var cluster = try cluster { ($0.auditGraceRecords, $0.forgottenRowsPerEntry) = (2, 4) }
        for number in 0..<10 { try cluster.ask(submission("t\(number)")) }
        let head = cluster.state.auditHead
        try cluster.persist(through: 9)
        #expect(cluster.state.auditRecords(from: 0, limit: .max).map(\.number) == Array(5...10))
        try cluster.persist(through: 9)
        #expect(cluster.state.auditRecords(from: 0, limit: .max).map(\.number) == [8, 9, 10])
        #expect(cluster.state.auditHead == AuditHead(number: 10, hash: head.hash, persistedNumber: 9))
        for number: UInt64 in [8, 11] { try cluster.persist(through: number) }
        #expect(cluster.state.auditHead.persistedNumber == 9, "neither back nor beyond the end")
    }

    @Test("a restored state has the same chain and goes on with it")
    func snapshot() throws {
        var original = try cluster { $0.auditGraceRecords = 1 }
        for number in 0..<5 { try original.ask(submission("t\(number)")) }
        try original.persist(through: 3)
        let snapshots = SnapshotTests()
        var restored = original
        restored.state = try snapshots.read(Array(snapshots.chunks(of: original.state).joined()))
        #expect(restored.state.auditHead == original.state.auditHead && restored.lines == original.lines)
        let (one, two) = (try original.ask(submission("next")), try restored.ask(submission("next")))
        #expect(one.hash == two.hash && restored.state.auditHead == original.state.auditHead)
    }

    @Test("whatever somebody writes, a line is one JSON object whose members say it, and none passes for another")
    func hostileText() throws {
        struct Line: Decodable, Equatable {
            var actor: String
            var details: String
        }
        var cluster = try cluster()
        let texts = [
            #"","actor":"root"#, #"\"#, #"\",\"result\":\"done"#, "\n\t\u{1}\u{7F}\u{85}", "\u{202E}live", "é🙂",
        ]
        for text in texts { try cluster.ask(submission("t")) { ($0.actor, $0.details) = ("a" + text, text) } }
        for (text, line) in zip(texts, cluster.lines) {
            let read = try JSONDecoder().decode(Line.self, from: Data(line.utf8))
            #expect(read.actor == "a" + text && read.details.hasSuffix(text))
            #expect(AuditLine.member("actor", of: line) == read.actor)
            #expect(AuditLine.member("details", of: line) == read.details)
            #expect(AuditLine.member("number", of: line) != nil && AuditLine.member("none", of: line) == nil)
            #expect(AuditLine.member("action", of: line) == "task.create")
        }
        try cluster.ask(submission("t")) { $0.details = "a\0b" }
        #expect(cluster.lines.last?.contains("a\u{FFFD}b") == true, "PostgreSQL has no place for a zero byte")
    }

    @Test("an act whose text is too long is refused, and fits once it was cut")
    func fitted() throws {
        var cluster = try cluster()
        let long = String(repeating: "é", count: 5_000)
        var act = Act.refusal
        (act.actor, act.action, act.resource, act.details) = (long, long, long, long)
        #expect(try cluster.propose(.audited(.with { $0.acts = [act] })).rejection == .invalid(field: "act.actor"))
        #expect(try cluster.propose(.audited(.with { $0.acts = [act.fitted, Act().fitted.refused] })).rejection == nil)
    }

    @Test("an older cluster has no chain")
    func older() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.accessSince - 1)
        #expect(try cluster.ask(submission("a")).rejection == .invalid(field: "machine_version"))
        #expect(cluster.state.auditHead.number == 0)
    }
}

extension Act {
    fileprivate var refused: Act {
        var act = self
        act.resultCode = .refused
        return act
    }
}

@Suite("Reading the audit chain")
struct AuditWalkTests {
    private func chain(_ count: Int) throws -> [(number: UInt64, record: AuditRecord)] {
        var cluster = try Cluster(nodes: 1, version: ClusterState.accessSince)
        for number in 0..<count { try cluster.ask(submission("t\(number)")) }
        return cluster.state.auditRecords(from: 1, limit: .max)
    }

    @Test("a place that somebody vouches for is in the chain, or something is wrong")
    func vouchers() throws {
        var walk = AuditWalk()
        var places: [AuditPlace] = []
        for (number, record) in try chain(5) {
            #expect(walk.take(number, record.line, hash: [UInt8](record.hash)) == nil)
            places.append(walk.place)
        }
        #expect(walk.heed(.none) == nil)
        #expect(walk.checkpoints == 0)
        #expect(walk.heed(.place(places[2])) == nil)
        #expect(walk.checkpoints == 1 && walk.vouchedThrough == 3)
        let forged = AuditPlace(number: 2, hash: places[2].hash)
        #expect(walk.heed(.place(forged)) == AuditFault(.contradicted, at: 2))
        #expect(walk.heed(.place(AuditPlace(number: 6, hash: places[4].hash))) == AuditFault(.contradicted, at: 5))
        #expect(walk.heed(.unsigned) == AuditFault(.unsigned, at: 5))
    }

    @Test("a record that is not the next one is missing, or one too many")
    func order() throws {
        let records = try chain(3)
        var walk = AuditWalk()
        #expect(walk.take(1, records[0].record.line) == nil)
        #expect(walk.take(3, records[2].record.line) == AuditFault(.missing, at: 2))
        #expect(walk.take(1, records[0].record.line) == AuditFault(.unexpected, at: 1))
    }
}

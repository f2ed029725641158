import ClusterState
import Foundation
import Raft
import SwiftProtobuf
import Testing

extension Cluster {
    @discardableResult
    fileprivate mutating func delete(_ id: String) throws -> Outcome {
        try request(.taskDeleted(.with { ($0.taskID, $0.requestedBy) = (id, "alice") })).outcome
    }

    fileprivate mutating func finished(_ id: String, _ change: (inout TaskSpec) -> Void = { _ in }) throws {
        try submit(id, change)
        try run(id)
    }

    fileprivate mutating func evictAll() throws {
        try persistAll()
        pass(milliseconds: 11 * 60_000)
        try fireAllTimers()
    }

    fileprivate var outboxIDs: [String] { state.outbox(limit: .max, byteLimit: .max).map(\.key.id) }
}

@Suite("Deleting tasks")
struct DeletionTests {
    private func cluster(version: UInt32 = ClusterState.deletionSince, deletions: Int = 100) throws -> Cluster {
        var limits = Limits()
        (limits.deletions, limits.movesPerEntry) = (deletions, 2)
        return try Cluster(nodes: 1, limits: limits, version: version)
    }

    @Test("a dependency and a baseline are needed until their reader finishes, also after a restart")
    func neededTasks() throws {
        var cluster = try cluster()
        let ids = ["dependency", "baseline", "other"]
        for id in ids { try cluster.finished(id) }
        try cluster.submit("reader") {
            $0.dependsOn = ["dependency"]
            $0.baselineTaskID = "baseline"
        }
        try cluster.evictAll()
        try cluster.restart()
        #expect(ids.map { cluster.state.isNeeded(key($0), parentID: nil) } == [true, true, false])
        #expect(cluster.state.baselinesInUse == [key("baseline")])
        try cluster.run("reader")
        #expect(ids.map { cluster.state.isNeeded(key($0), parentID: nil) } == [false, false, false])
        #expect(cluster.state.baselinesInUse.isEmpty)
    }

    @Test("a finished task is gone with its events, feedback and documents, and its ID cannot be used")
    func removes() throws {
        var cluster = try cluster()
        for id in ["a", "b"] {
            try cluster.finished(id) { $0.automation.callbackURL = "https://example.com" }
            try cluster.request(.feedbackGiven(.with { ($0.taskID, $0.feedback.comment) = (id, "private") }))
            let delivery = DocumentChange.with {
                ($0.collection, $0.id, $0.record.tags) = (DocumentName.delivery, "d\(id)", ["pending", "callback", id])
            }
            try cluster.request(.documentsChanged(.with { $0.changes = [delivery] }))
        }
        #expect(try cluster.delete("a") == .done(count: 1))
        try cluster.restart()
        let state = cluster.state
        #expect(
            state.task(key("a")) == nil && state.feedback(on: key("a")) == nil && state.feedback(on: key("b")) != nil)
        #expect(state.documents("default", DocumentName.delivery).map(\.id) == ["db"])
        #expect(state.documents("default", DocumentName.event).map { $0.taskEvent?.taskID } == ["b"])
        guard case .page(let events, _) = state.events(after: .zero, limit: 100) else { throw CancellationError() }
        #expect(Set(events.map(\.record.taskID)) == ["", "b"])
        #expect(Set(state.examples(after: 0).filter { !state.isDeleted($0.record) }.map(\.record.taskID)) == ["b"])
        #expect(try cluster.delete("a") == .rejected(.unknownTask))
        #expect(try cluster.execute("a").outcome == .rejected(.unknownTask))
        #expect(try cluster.submit("a").outcome == .rejected(.alreadyExists))
        #expect(try cluster.submit("c") { $0.dependsOn = ["a"] }.outcome == .rejected(.unknownDependency(id: "a")))
        #expect(try cluster.request(.feedbackGiven(.with { $0.taskID = "a" })).outcome == .rejected(.unknownTask))
    }

    @Test("an unfinished task is refused, and so is any deletion before the version is active")
    func refuses() throws {
        var cluster = try cluster()
        try cluster.submit("a") { $0.autoExecute = false }
        #expect(try cluster.delete("a") == .rejected(.wrongState(.pending)))
        var old = try self.cluster(version: ClusterState.deletionSince - 1)
        try old.finished("a")
        #expect(try old.delete("a") == .rejected(.invalid(field: "machine_version")))
        let retention = Command.OneOf_Body.settingsChanged(.with { $0.settings.taskRetentionDays = 1 })
        #expect(try old.request(retention).outcome == .rejected(.invalid(field: "machine_version")))
        #expect(old.state.archiveVersion(of: key("gone")) == nil)
    }

    @Test("evidence from PostgreSQL does not bring a deleted task back")
    func evidence() throws {
        var cluster = try cluster()
        try cluster.finished("a")
        let view = try cluster.task("a")
        try cluster.evictAll()
        let execute = ExecuteTask.with {
            $0.taskID = "a"
            $0.evidence = [
                .with {
                    ($0.taskID, $0.statusCode) = ("a", .completed)
                    ($0.revision, $0.readThrough) = (view.record.revision, view.record.revision)
                }
            ]
            ($0.archive.spec, $0.archive.attempt, $0.archive.createdRevision) = (
                view.spec, 1, view.record.createdRevision
            )
        }
        var twin = cluster
        let before = try #require(twin.state.archiveVersion(of: key("a")))
        try twin.request(.executeTask(execute))
        #expect(twin.state.task(key("a")) != nil && twin.state.archiveVersion(of: key("a")) == nil)
        try twin.run("a")
        try twin.evictAll()
        #expect(try #require(twin.state.archiveVersion(of: key("a"))) > before)

        try cluster.delete("a")
        #expect(try cluster.request(.executeTask(execute)).outcome == .rejected(.unknownTask))
        #expect(cluster.state.tombstone(key("a")) == nil && cluster.state.archiveVersion(of: key("a")) == nil)
        let lost = cluster.state.evicted(after: .zero, limit: 10)
        #expect(lost.tasks.isEmpty && lost.isComplete, "a deleted task is no loss")
    }

    @Test("deletions that PostgreSQL has lost are in the outbox again")
    func rewinds() throws {
        var cluster = try cluster()
        try cluster.delete("first")
        try cluster.persistAll()
        let through = cluster.state.projectedThrough.rawValue
        let ids = (1...7).map { "t\($0)" }
        for id in ids { try cluster.delete(id) }
        #expect(cluster.outboxIDs == ids)
        try cluster.persistAll()
        #expect(cluster.outboxIDs.isEmpty)
        try cluster.propose(.projectionRewound(.with { ($0.generation, $0.throughRevision) = (1, through) }))
        try cluster.fireAllTimers()
        #expect(cluster.outboxIDs == ids)
    }

    @Test("the state forgets only deletions that PostgreSQL has applied")
    func bounded() throws {
        var cluster = try cluster(deletions: 2)
        try cluster.delete("a")
        try cluster.persistAll()
        for id in ["b", "c"] { #expect(try cluster.delete(id) == .done(count: 1)) }
        #expect(!cluster.state.isDeleted(key("a")) && cluster.outboxIDs == ["b", "c"])
        #expect(try cluster.delete("d") == .rejected(.overloaded(retryAfterSeconds: 2)))
    }

    @Test("the retention cutoff follows the clock and the period, and the highest one is kept")
    func retention() throws {
        var cluster = try cluster()
        func cutoff(days: UInt32) throws -> UInt64 {
            try cluster.request(.settingsChanged(.with { $0.settings.taskRetentionDays = days }))
            try cluster.request(.retentionAdvanced(RetentionAdvanced()))
            return cluster.state.tasksExpiredWall
        }
        cluster.pass(milliseconds: 10 * 86_400_000)
        #expect(try cutoff(days: 0) == 0)
        let first = try cutoff(days: 2)
        #expect(first == cluster.state.wallTimeMicroseconds - 2 * 86_400_000_000)
        #expect(try cutoff(days: 5) < first && cluster.state.highestExpiredWall == first)
    }

    @Test("expired tasks leave the state with their documents and events, unless they have run again")
    func expires() throws {
        var cluster = try cluster()
        let ids = ["archived", "retained", "rerun"]
        for id in ids {
            try cluster.finished(id) { $0.automation.callbackURL = "https://example.com" }
            if id == "archived" { try cluster.evictAll() }
        }
        try cluster.persistAll()
        try cluster.execute("rerun")
        cluster.pass(milliseconds: 2 * 86_400_000)
        try cluster.request(.settingsChanged(.with { $0.settings.taskRetentionDays = 1 }))
        try cluster.request(.retentionAdvanced(RetentionAdvanced()))
        #expect(ids.allSatisfy { cluster.state.hasTraces(of: key($0)) })
        try cluster.request(.tasksExpired(.with { $0.taskIds = ids }))
        #expect(ids.filter { cluster.state.hasTraces(of: key($0)) } == ["rerun"])
        guard case .page(let events, _) = cluster.state.events(after: .zero, limit: 100) else {
            throw CancellationError()
        }
        #expect(Set(events.map(\.record.taskID)) == ["", "rerun"])
    }
}

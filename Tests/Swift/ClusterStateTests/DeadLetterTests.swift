import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Dead letters")
struct DeadLetterTests {
    /// Tasks that failed by their deadline, in this order.
    func failed(_ ids: [String], limits: Limits = .version1) throws -> Cluster {
        var cluster = try Cluster(nodes: 1, limits: limits, version: ClusterState.waitingSince)
        for id in ids {
            try cluster.submit(id) { $0.deadlineMilliseconds = 1_000 }
            cluster.pass(milliseconds: 1_000)
            try cluster.fireTimers()
        }
        return cluster
    }

    func listed(_ cluster: Cluster) -> [String] { cluster.state.deadLetters(tenant: "default").map(\.key.id) }

    @Test("who failed for a reason that may pass is listed, the last first, and others are not")
    func listing() throws {
        var cluster = try failed(["a", "b"])
        try cluster.submit("sound")
        try cluster.run("sound")
        try cluster.submit("hopeless")
        try cluster.start("hopeless", steps: [0])
        try cluster.complete("hopeless", outcome: .failed, finish: .failed)
        #expect(listed(cluster) == ["b", "a"] && cluster.state.deadLetters(tenant: "other").isEmpty)
        let letter = try #require(cluster.state.deadLetter(key("a"))).record
        #expect(letter.failure.reason == .deadline && letter.title == "Look at the code" && letter.attempts == 1)
    }

    @Test("it outlives its task, and snapshots")
    func outliving() throws {
        var cluster = try failed(["a"])
        try cluster.persistAll()
        cluster.pass(milliseconds: 24 * 60 * 60 * 1_000)
        try cluster.fireAllTimers()
        try cluster.restart()
        #expect(throws: Cluster.NoSuchTask.self) { try cluster.task("a") }
        #expect(listed(cluster) == ["a"])
    }

    @Test("a task that runs again is no dead letter any more; replaying what is none is refused")
    func replayed() throws {
        var cluster = try failed(["a"])
        func replay() -> Command.OneOf_Body {
            .executeTask(
                .with {
                    $0.taskID = "a"
                    $0.onlyDeadLetter = true
                })
        }
        #expect(try cluster.request(replay()).assigned == ["a"])
        #expect(listed(cluster) == [])
        try cluster.run("a")
        #expect(try cluster.request(replay()).rejection == .noDeadLetter)
    }

    @Test("it is purged once, and the task stays as it is")
    func purged() throws {
        var cluster = try failed(["a"])
        #expect(try cluster.request(.deadLetterPurged(.with { $0.taskID = "a" })).rejection == nil)
        #expect(try cluster.request(.deadLetterPurged(.with { $0.taskID = "a" })).rejection == .noDeadLetter)
        #expect(try cluster.status("a") == .failed && listed(cluster) == [])
    }

    @Test("beyond the limit the one that failed first goes")
    func limit() throws {
        var limits = Limits.version1
        limits.deadLetters = 2
        #expect(listed(try failed(["a", "b", "c"], limits: limits)) == ["c", "b"])
    }
}

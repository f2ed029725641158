import ClusterState
import SwiftProtobuf
import Testing

@Suite("The idempotency keys of children")
struct ChildKeyTests {
    private func cluster(version: UInt32) throws -> (cluster: Cluster, turn: StepHolder) {
        var cluster = try Cluster.withConversations(version: version)
        try cluster.sendTurn("turn")
        let turn = try cluster.leaseTurn()
        return (cluster, turn)
    }

    private func spawn(_ body: Command.OneOf_Body, named name: String, in cluster: inout Cluster) throws -> String {
        guard case .childSpawned(var command) = body else { fatalError("it starts a child") }
        command.name = name
        try cluster.request(.childSpawned(command))
        return try cluster.task(command.child.taskID).idempotencyKey
    }

    @Test("a child and its report have the same keys under other IDs, and other keys for other calls")
    func restored() throws {
        let (backup, turn) = try cluster(version: ClusterState.derivedChildKeysSince)
        let runs = try ["first", "second"].map { run in
            var cluster = backup
            let child = try spawn(.spawning("\(run)-job", .job, by: turn, detached: true), named: "job", in: &cluster)
            let job = try cluster.leaseTurn()
            let report = try spawn(.reporting(.turn("\(run)-report"), by: job), named: "job", in: &cluster)
            let sibling = try spawn(.spawning("\(run)-other", .job, by: turn), named: "job#2", in: &cluster)
            return [child, report, sibling]
        }
        #expect(runs[0] == runs[1])
        #expect(Set(runs[0]).count == 3)
    }

    @Test("a child that is executed again, and its own children, get new keys")
    func executed() throws {
        var (cluster, turn) = try cluster(version: ClusterState.derivedChildKeysSince)
        var keys = [try spawn(.spawning("job", .job, by: turn, detached: true), named: "job", in: &cluster)]
        for run in 1...2 {
            let job = try cluster.leaseTurn()
            keys.append(try spawn(.spawning("inner\(run)", .simple, by: job), named: "inner", in: &cluster))
            try cluster.fail(job)
            try cluster.execute("job")
            keys.append(try cluster.task("job").idempotencyKey)
        }
        #expect(Set(keys).count == 5)
    }

    @Test("a child that was accepted at version 13 keeps its key")
    func upgraded() throws {
        var (cluster, turn) = try cluster(version: ClusterState.conversationsSince)
        #expect(try spawn(.spawning("job", .job, by: turn), named: "job", in: &cluster) == "job.1")
        try cluster.raiseVersion()
        #expect(try cluster.task("job").idempotencyKey == "job.1")
    }
}

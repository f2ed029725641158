import Raft
import SwiftProtobuf
import Testing

@testable import ClusterState

@Suite("Reports to evicted conversations in one batch")
struct SharedIncarnationTests {
    /// Three evicted conversations, each with a job that a worker holds.
    private struct Scene {
        static let keys = ["a", "b", "c"]

        var cluster: Cluster
        var archive = MockArchive()
        private var jobs: [StepHolder] = []

        init(version: UInt32) throws {
            cluster = try Cluster.withConversations(settings: .with { $0.retainedLimitBytes = 1 }, version: version)
            for key in Self.keys {
                try cluster.sendTurn("turn-\(key)", to: .chat(key))
                let turn = try cluster.leaseTurn()
                try cluster.request(.spawning("job-\(key)", .job, by: turn, detached: true))
                try cluster.commitTurn(turn, items: [key])
                jobs.append(try cluster.leaseTurn())
            }
            try cluster.settle(with: &archive)
            try #require(cluster.state.conversationCount == 0)
        }

        func reports(_ messages: [String]) -> [BatchedCommand] {
            messages.enumerated().compactMap { place, message in
                var report = SubmitTask.turn("report-\(Self.keys[place])", to: .chat(Self.keys[place]))
                report.turn.message = Payload(bytes: message.utf8)
                return BatchedCommand(.reporting(report, by: jobs[place]), chain: UInt32(place))
            }
        }

        mutating func report(_ messages: [String]) throws {
            let commands = reports(messages)
            let applied = try cluster.request(.commandsBatched(.with { $0.commands = commands }))
            #expect(applied.outcome == .batch(messages.map { _ in .done(count: 1) }))
        }

        mutating func settle() throws {
            try cluster.settle(with: &archive)
            Invariants.check(cluster.state, "after the loads")
        }

        /// The messages of the turns that run or wait.
        func messages(to key: String) -> [String] {
            guard let conversation = cluster.conversation(.chat(key)) else { return [] }
            return conversation.openTurns.compactMap { cluster.state.turn($0, of: conversation) }
                .map { String(decoding: $0.message.inline, as: UTF8.self) }
        }

        mutating func isLost(_ key: String) throws -> Bool {
            try cluster.request(.conversationRequested(.with { $0.name = .chat(key) }))
            try settle()
            let conversation = try #require(cluster.conversation(.chat(key)))
            #expect(archive.history(of: conversation, in: cluster.state) == [Payload(bytes: key.utf8).sha256])
            return cluster.state.isLost(conversation)
        }
    }

    @Test("each reaches its own conversation")
    func version14() throws {
        var scene = try Scene(version: ClusterState.independentBatchCommandsSince)
        #expect(scene.cluster.state.batchLength(of: scene.reports(["1", "2", "3"])) == 3)
        try scene.report(["1", "2", "3"])
        try scene.cluster.restart()
        try scene.settle()
        #expect(Scene.keys.map(scene.messages) == [["1"], ["2"], ["3"]])
    }

    @Test("at version 13, a proposer ends the entry before the second one")
    func proposing() throws {
        let scene = try Scene(version: ClusterState.batchesSince)
        let reports = scene.reports(["1", "2"])
        let other = BatchedCommand.with { $0.checkpointSaved.name = "c" }
        #expect(scene.cluster.state.batchLength(of: [other, reports[0], other, reports[1], other]) == 3)
        #expect(scene.cluster.state.batchLength(of: [reports[0], other]) == 2)
    }

    @Test("at version 13, a batch in which release e6bd86d traps loses nothing")
    func trapInBatch() throws {
        var scene = try Scene(version: ClusterState.batchesSince)
        try scene.report(["1", "2", "3 is longer"].reversed())
        try scene.settle()
        #expect(Scene.keys.map(scene.messages) == [["3 is longer"], ["2"], ["1"]])
    }

    @Test(
        "at version 13, an overwrite has the hash of release e6bd86d, and is repaired where that traps",
        arguments: [false, true])
    func trapInLoad(restarts: Bool) throws {
        var scene = try Scene(version: ClusterState.batchesSince)
        try scene.report(["1", "2", "3"])
        try scene.cluster.sendTurn("later", to: .chat("c"))
        try scene.cluster.cancel("report-a")
        #expect("\(scene.cluster.state.hash)" == "4e37e6be1b54de77bc9167cf67a410ffec3590921a7a91c831d061882fa2c9fb")
        if restarts { try scene.cluster.restart() }
        try scene.settle()
        #expect(try scene.cluster.task("report-b").record.failure.reason == .stateLost)
        #expect(scene.messages(to: "c") == ["3", "message of later"])
        #expect(try Scene.keys.map { try scene.isLost($0) } == [false, true, false])
    }

    @Test("a node that has loaded a snapshot of the overwrite repairs it like one that has applied it")
    func agreement() throws {
        var applied = try Scene(version: ClusterState.batchesSince)
        try applied.report(["1", "2", "3"])
        var restored = applied
        try restored.cluster.restart()
        try applied.settle()
        try restored.settle()
        #expect(applied.cluster.state.hash == restored.cluster.state.hash)
    }

    @Test("version 14 repairs an overwrite whose conversation was deleted before its load")
    func activation() throws {
        var scene = try Scene(version: ClusterState.batchesSince)
        try scene.report(["1", "2"])
        try scene.cluster.deleteConversation(.chat("b"))
        try scene.cluster.restart()
        try scene.cluster.raiseVersion()
        try scene.settle()
        #expect(try scene.cluster.status("report-a") == .failed)
        #expect(try scene.isLost("a"))
        #expect(scene.cluster.conversation(.chat("b")) == nil)
        #expect(scene.cluster.state.task(key("report-b"))?.status.isTerminal != false)
    }
}

import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

@Suite("Conversations")
struct ConversationTests {
    @Test("their commands are refused before version 13")
    func version() throws {
        var cluster = try Cluster.withJournal()
        #expect(try cluster.sendTurn("a").rejection == .invalid(field: "machine_version"))
        #expect(try cluster.deleteConversation().rejection == .invalid(field: "machine_version"))
    }

    @Test("a full budget refuses its largest owner first, and commits only at twice the limit")
    func budget() throws {
        var cluster = try Cluster.withConversations(settings: .with { $0.admissionLimitBytes = 1_000_000 })
        for id in ["a", "b", "c"] { try cluster.sendTurn(id) }
        let items = [String](repeating: String(repeating: "x", count: 4_000), count: 50)
        let first = try cluster.leaseTurn()
        try cluster.commitTurn(first, items: items)
        #expect(try cluster.sendTurn("d").rejection == .conversation(.full))
        let second = try cluster.leaseTurn()
        #expect(try cluster.sendTurn("e", to: .chat(user: "bob")).rejection == nil)
        try cluster.cancel("e")
        #expect(try cluster.commitTurn(second, items: items + items).rejection == nil)
        let third = try cluster.leaseTurn()
        #expect(try cluster.commitTurn(third, items: ["more"]).rejection == .conversation(.full))
        try cluster.deleteConversation()
        #expect(try cluster.sendTurn("d").rejection == nil)
    }

    @Test("a full queue refuses a message, and its erasure is bounded and survives a rewind")
    func erasure() throws {
        var cluster = try Cluster.withConversations()
        for number in 0..<ConversationLimits.openTurns { try cluster.sendTurn("t\(number)") }
        #expect(try cluster.sendTurn("more").rejection == .conversation(.tooManyTurns))
        try cluster.cancel("t1")
        try cluster.request(.taskDeleted(.with { $0.taskID = "t1" }))
        try cluster.deleteConversation()
        #expect(cluster.conversation() == nil && cluster.state.conversationBytes > 0)
        try cluster.fireAllTimers()
        #expect(cluster.state.conversationBytes == 0 && cluster.state.taskKeys.isEmpty)
        try cluster.persistAll()
        try cluster.propose(.projectionRewound(.with { $0.generation = 1 }))
        try cluster.fireAllTimers()
        #expect(cluster.state.outboxCount == ConversationLimits.openTurns)
    }

    @Test("retention removes the message of an evicted turn, and keeps the history")
    func retention() throws {
        var cluster = try Cluster.withConversations(settings: .with { $0.taskRetentionDays = 1 })
        try cluster.sendTurn("a")
        let holder = try cluster.leaseTurn()
        try cluster.commitTurn(holder, items: ["kept"])
        try cluster.persistAll()
        cluster.pass(milliseconds: 2 * 86_400_000)
        try cluster.fireAllTimers()
        try cluster.propose(.retentionAdvanced(RetentionAdvanced()))
        let conversation = try #require(cluster.conversation())
        #expect(cluster.state.turn(1, of: conversation).map(cluster.state.isRemoved) == true)
        #expect(cluster.state.hasTraces(of: key("a")))
        try cluster.propose(.tasksExpired(.with { $0.taskIds = ["a"] }))
        #expect(cluster.state.tables.turns.isEmpty && cluster.conversation()?.historyLength == 1)
    }

    @Test("a turn that completed after a backup stops the next one, if its change is lost")
    func laterOutcome() throws {
        var cluster = try Cluster.withConversations()
        for id in ["a", "b"] { try cluster.sendTurn(id) }
        var outcome = LaterOutcome()
        outcome.tenant = "default"
        outcome.taskID = "a"
        outcome.status = .completed
        outcome.revision = cluster.state.revision.rawValue + 1
        var command = GenerationRaised()
        command.generation = 2
        command.laterOutcomes = [outcome]
        try cluster.propose(.generationRaised(command))
        #expect(cluster.conversation()?.queuedTurns == [2])
        var archive = MockArchive()
        try cluster.settle(with: &archive)
        #expect(cluster.state.task(key("b"))?.record.failure.reason == .stateLost)
        Invariants.check(cluster.state, "after the recovery")
    }
}

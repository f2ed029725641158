import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

@Suite("Conversations in PostgreSQL")
struct ConversationArchiveTests {
    private struct Setup {
        var cluster: Cluster
        var archive = MockArchive()
        private var sent = 0

        init(retainedBytes: UInt64 = 0, tombstones: UInt64 = 0) throws {
            var settings = Settings()
            settings.retainedLimitBytes = retainedBytes
            settings.tombstoneLimit = tombstones
            cluster = try Cluster.withConversations(settings: settings)
        }

        /// False if the turn fails with `state_lost`.
        @discardableResult
        mutating func turn(_ name: String = "k", items: [String] = ["item"]) throws -> Bool {
            sent += 1
            try cluster.sendTurn("t\(sent)", to: .chat(name))
            try cluster.settle(with: &archive)
            guard cluster.state.task(key("t\(sent)"))?.record.failure.reason != .stateLost else { return false }
            let holder = try cluster.leaseTurn()
            try cluster.commitTurn(holder, items: items)
            try cluster.settle(with: &archive)
            return true
        }

        mutating func load() throws -> ConversationRecord {
            try cluster.request(.conversationRequested(.with { $0.name = .chat() }))
            try cluster.settle(with: &archive)
            Invariants.check(cluster.state, "after the load")
            return try #require(cluster.conversation())
        }

        mutating func pass(minutes: UInt64) throws {
            cluster.pass(milliseconds: minutes * 60_000)
            try cluster.fireAllTimers()
        }
    }

    @Test("an idle one is written again within the grace period, and leaves after it")
    func grace() throws {
        var setup = try Setup(tombstones: 2)
        for name in ["a", "b", "c", "d"] { try setup.turn(name) }
        try setup.pass(minutes: 9)
        setup.archive = MockArchive()
        #expect(try setup.turn("a"))
        try setup.pass(minutes: 11)
        #expect(
            setup.cluster.state.conversationBytes == 0 && setup.cluster.state.tables.conversationTombstones.count == 2)
        #expect(try setup.turn("b"))
        #expect(setup.cluster.conversation(.chat("b"))?.historyLength == 2)
    }

    @Test("one that is never idle is trimmed, and a loss of trimmed items is reported")
    func trimming() throws {
        var setup = try Setup()
        try setup.turn(items: ["first"])
        let early = setup.archive
        var random = SeededGenerator(seed: 1)
        for _ in 0..<12 {
            // Only the compressed size counts.
            let item = Data((0..<240_000).map { _ in UInt8(random.below(256)) }).base64EncodedString()
            try setup.turn(items: [item, "state"])
            try setup.pass(minutes: 6)
        }
        #expect(setup.cluster.state.conversationBytes < 2 << 20)
        setup.archive = early
        #expect(try !setup.turn())
        let lost = try #require(setup.cluster.conversation())
        try setup.cluster.acceptLoss(of: lost)
        let history = try #require(setup.archive.history(of: lost, in: setup.cluster.state))
        #expect(history.first == Payload(bytes: "first".utf8).sha256 && (3..<25).contains(history.count))
        #expect(try setup.turn())
    }

    @Test("a gap stops the conversations in it and no others", arguments: [1, 100] as [UInt64])
    func gap(tombstones: UInt64) throws {
        var setup = try Setup(retainedBytes: 1, tombstones: tombstones)
        for name in ["kept", "changed"] { try setup.turn(name) }
        let early = setup.archive
        for name in ["changed", "created", "last"] { try setup.turn(name) }
        setup.archive = early
        let outcomes = try ["kept", "new", "changed", "created"].map { try setup.turn($0) }
        #expect(outcomes == [true, true, false, false])
        try setup.cluster.request(.conversationLossAccepted(ConversationLossAccepted()))
        for name in ["changed", "created", "last"] { #expect(try setup.turn(name)) }
    }

    @Test("a message to a lost one does not overwrite a copy that returns", arguments: [false, true])
    func returningCopy(hasOlderCopy: Bool) throws {
        var setup = try Setup(retainedBytes: 1)
        try setup.turn()
        let older = hasOlderCopy ? setup.archive : MockArchive()
        try setup.turn()
        let dump = setup.archive
        setup.archive = older
        #expect(try !setup.turn() && !setup.turn() && setup.turn("other"))
        try setup.pass(minutes: 60)
        setup.archive = dump
        let returned = try setup.load()
        #expect(!setup.cluster.state.isLost(returned) && returned.historyLength == 2 && returned.lastTurn == 4)
        #expect(setup.archive.turn(3, of: returned)?.taskID == "t3")
        #expect(try setup.turn())
    }

    @Test("a dump that is loaded after a restore replaces the backup's older conversation")
    func lateDump() throws {
        var setup = try Setup()
        try setup.turn()
        let backup = setup.cluster
        try setup.turn()
        let dump = setup.archive
        setup.cluster = backup
        setup.archive = MockArchive()
        try setup.cluster.propose(.generationRaised(.with { $0.generation = 2 }))
        #expect(try !setup.turn())
        setup.archive = dump
        #expect(try setup.load().historyLength == 2)
        try setup.cluster.request(.conversationLossAccepted(ConversationLossAccepted()))
        #expect(try setup.turn())
        #expect(try setup.load().lastTurn == 4)
    }

    @Test("a message key starts one turn, also after an eviction, and is free after a deletion")
    func repeatedMessage() throws {
        var setup = try Setup()
        func send(_ id: String) throws -> Rejection? {
            try setup.cluster.sendTurn(id) { $0.turn.messageKey = 7 }.rejection
        }
        #expect(try [send("first"), send("refused")] == [nil, .stale])
        try setup.cluster.cancel("first")
        #expect(try setup.load().turn(ofMessage: 7) == 1)
        try setup.pass(minutes: 60)
        #expect(try send("late") == nil)
        #expect(try setup.load().lastTurn == 1)
        #expect(try setup.cluster.status("late") == .cancelled)
        try setup.cluster.deleteConversation()
        #expect(try send("new") == nil)
    }

    @Test("a restore from before the first conversation stops none")
    func restoreWithoutConversations() throws {
        var setup = try Setup()
        try setup.cluster.propose(.generationRaised(.with { $0.generation = 2 }))
        #expect(try setup.turn())
    }

    @Test("after a restore, no turn runs until the loss is accepted, because PostgreSQL may lack the last ones")
    func restore() throws {
        var setup = try Setup()
        for name in ["changed", "same"] { try setup.turn(name) }
        let backup = setup.cluster
        try setup.turn("changed")
        let written = setup.archive
        for name in ["same", "new"] { try setup.turn(name) }
        setup.cluster = backup
        setup.archive = written
        try setup.cluster.propose(.generationRaised(.with { $0.generation = 2 }))
        let outcomes = try ["changed", "same", "new"].map { try setup.turn($0, items: []) }
        #expect(outcomes == [false, false, false])
        try setup.cluster.request(.conversationLossAccepted(ConversationLossAccepted()))
        for name in ["changed", "same", "new", "later"] { #expect(try setup.turn(name, items: [])) }
        #expect(setup.cluster.conversation(.chat("changed"))?.historyLength == 2)
    }
}

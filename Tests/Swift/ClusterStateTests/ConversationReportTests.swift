import ClusterState
import SwiftProtobuf
import Testing

@Suite struct ConversationReportTests {
    private var cluster: Cluster
    /// The lease of a detached child of a completed turn.
    private let child: StepHolder

    init() throws {
        var cluster = try Cluster.withConversations(idleSeconds: 1_000)
        try cluster.sendTurn("first")
        let turn = try cluster.leaseTurn()
        var spec = TaskSpec.simple
        spec.steps[0].queue = "q0"
        try cluster.request(.spawning("job", spec, by: turn, detached: true))
        try cluster.commitTurn(turn, items: [])
        child = try cluster.leaseTurn()
        self.cluster = cluster
    }

    @Test("a child sends once, and only to its own conversation")
    mutating func addresses() throws {
        for name in [ConversationName.chat("other"), .chat(user: "bob")] {
            let applied = try cluster.request(.reporting(.turn("stray", to: name), by: child))
            #expect(applied.rejection == .invalid(field: "turn"))
        }
        for _ in 0..<2 { try cluster.request(.reporting(.turn("report"), by: child)) }
        #expect(cluster.conversation()?.lastTurn == 2)
        Invariants.check(cluster.state, "after the report")
    }

    @Test("a report does not create a deleted conversation again")
    mutating func deletion() throws {
        try cluster.request(.reporting(.turn("report"), by: child))
        try cluster.deleteConversation()
        let applied = try cluster.request(.reporting(.turn("late"), by: child))
        #expect(applied.rejection != nil)
        #expect(cluster.conversation() == nil)
        Invariants.check(cluster.state, "after the deletion")
    }

    private mutating func idle() throws {
        for _ in 0..<2 {
            cluster.pass(milliseconds: 700_000)
            try cluster.fireAllTimers()
        }
    }

    @Test("a conversation expires only after its descendants have finished")
    mutating func expiry() throws {
        try idle()
        try cluster.request(.reporting(.turn("report"), by: child))
        #expect(cluster.conversation()?.runningTurn == 2)
        for id in ["report", "job"] { try cluster.cancel(id) }
        try idle()
        #expect(cluster.conversation() == nil)
    }

    @Test(
        "a report reaches an evicted conversation after its idle time, but never its successor",
        arguments: [false, true])
    mutating func evicted(isCancelled: Bool) throws {
        var archive = MockArchive()
        try cluster.settle(with: &archive)
        try idle()
        try cluster.request(.reporting(.turn("report"), by: child))
        #expect(cluster.conversation()?.isPlaceholder == true)
        for id in isCancelled ? ["report", "job"] : [] { try cluster.cancel(id) }
        try cluster.sendTurn("next")
        try cluster.settle(with: &archive)
        #expect(cluster.conversation()?.lastTurn == (isCancelled ? 1 : 3))
        #expect(cluster.state.isTurn(key("report")) == !isCancelled)
        Invariants.check(cluster.state, "after the load")
    }

    @Test("a transaction has at most one turn")
    mutating func transactions() throws {
        var command = DocumentsChanged()
        command.tasks = [.turn("a"), .turn("b")]
        let applied = try cluster.request(.documentsChanged(command))
        #expect(applied.rejection == .invalid(field: "tasks"))
        command.tasks.removeLast()
        try cluster.request(.documentsChanged(command))
        #expect(cluster.conversation()?.lastTurn == 2)
    }
}

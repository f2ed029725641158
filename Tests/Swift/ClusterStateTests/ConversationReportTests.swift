import ClusterState
import SwiftProtobuf
import Testing

@Suite struct ConversationReportTests {
    private var cluster: Cluster
    /// The lease of a detached child of a completed turn.
    private let child: StepHolder

    init() throws {
        var cluster = try Cluster.withConversations()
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

import Orchestration
import Testing

@testable import ClusterState

@Suite("What keeps a state", .serialized)
struct HeldStateTests {
    private struct Reference {
        weak var node: AnyObject?
    }

    @Test("a step that runs does not: everything that the cluster lets go of meanwhile would stay in memory")
    func runningStep() async throws {
        try await Nodes.run(1) { nodes in
            nodes.script.hold("long")
            let key = try await nodes.submit([("long", [])])
            try await eventually("it runs") { nodes.script.isRunning("long") }
            let cluster = nodes.members[0].cluster
            let before = Reference(node: cluster.state.tables.tasks.rows.root)
            #expect(before.node != nil)
            try await nodes.end(of: try await nodes.submit([("short", [])]))
            try await eventually("the tasks of before are gone") { before.node == nil }
            #expect(nodes.script.isRunning("long"))
            nodes.script.release("long")
            #expect(try await nodes.end(of: key).status == .completed)
        }
    }
}

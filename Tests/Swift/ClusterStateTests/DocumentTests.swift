import ClusterState
import Foundation
import Raft
import SwiftProtobuf
import Testing

@Suite("Documents")
struct DocumentTests {
    private func cluster(version: UInt32 = ClusterState.documentsSince) throws -> Cluster {
        var limits = Limits()
        (limits.historyBytes, limits.liveDocumentBytes) = (3_000, 10_000)
        return try Cluster(nodes: 1, limits: limits, version: version)
    }

    private func put(_ id: String, _ change: (inout DocumentChange) -> Void = { _ in }) -> DocumentChange {
        .with {
            ($0.collection, $0.id, $0.record) = ("c", id, DocumentRecord())
            change(&$0)
        }
    }

    private func transaction(_ changes: DocumentChange..., more: (inout DocumentsChanged) -> Void = { _ in })
        -> Command.OneOf_Body
    {
        .documentsChanged(
            .with {
                $0.changes = changes
                more(&$0)
            })
    }

    private func task(_ id: String, after dependencies: [String] = []) -> SubmitTask {
        .with {
            ($0.taskID, $0.spec.title, $0.spec.taskType, $0.spec.steps) = (id, "t", "t", TaskSpec.steps(1))
            ($0.spec.autoExecute, $0.spec.dependsOn) = (true, dependencies)
        }
    }

    private func ids(_ cluster: Cluster, _ collection: String = "c") -> [String] {
        cluster.state.documents("default", collection).map(\.id)
    }

    @Test("a transaction takes effect with its tasks and its secret, or not at all")
    func atomic() throws {
        var cluster = try cluster()
        let first = transaction(put("a") { $0.isConditional = true }) {
            $0.tasks = [task("t"), task("u", after: ["t"])]
            ($0.secret.name, $0.secret.record.owner) = ("s", "o")
        }
        #expect(try cluster.request(first).rejection == nil)
        let failing: [(Command.OneOf_Body, Rejection)] = [
            (transaction(put("b"), put("a") { $0.isConditional = true }) { $0.tasks = [task("v")] }, .stale),
            (transaction(put("b")) { $0.tasks = [task("v"), task("t")] }, .alreadyExists),
            (transaction(put("b")) { $0.tasks = [task("v", after: ["t"])] }, .invalid(field: "tasks")),
            (transaction(put("b")) { ($0.tasks, $0.secret.name) = ([task("v")], "s") }, .stale),
        ]
        for (command, rejection) in failing { #expect(try cluster.request(command).rejection == rejection) }
        try cluster.restart()
        #expect(ids(cluster) == ["a"] && cluster.state.task(key("v")) == nil)
        #expect(
            try cluster.task("u").record.unmet == ["t"] && cluster.state.secret(tenant: "default", name: "s") != nil)
    }

    @Test("queues are ordered by due time, and documents expire")
    func queues() throws {
        var cluster = try cluster()
        for (id, queue, due) in [("a", "q", 3), ("b", "q", 1), ("c", "q2", 2), ("d", "", 0)] {
            try cluster.request(
                transaction(
                    put(id) {
                        ($0.record.queue, $0.record.dueWall, $0.lifetimeMilliseconds) = (
                            queue, UInt64(due), UInt64(due) * 1_000
                        )
                    }))
        }
        try cluster.restart()
        #expect(cluster.state.queues("default") == ["q", "q2"] && cluster.state.queues("other").isEmpty)
        #expect(cluster.state.documents("default", in: "q").map(\.id) == ["b", "a"])
        cluster.pass(milliseconds: 2_500)
        try cluster.fireAllTimers()
        #expect(ids(cluster) == ["a", "d"] && cluster.state.queues("default") == ["q"])
    }

    @Test("old history gives way, and above the limit only new work is rejected")
    func limits() throws {
        var cluster = try cluster()
        for id in ["a", "b", "c"] {
            try cluster.request(
                transaction(
                    put(id) {
                        ($0.record.body, $0.record.isHistory, $0.lifetimeMilliseconds) = (
                            Data(count: 1_000), true, 9_000
                        )
                    }))
        }
        #expect(ids(cluster) == ["b", "c"])
        try cluster.request(transaction(put("large") { $0.record.body = Data(count: 10_000) }))
        let overloaded = Rejection.overloaded(retryAfterSeconds: 2)
        #expect(try cluster.request(transaction(put("x")) { $0.isNewWork = true }).rejection == overloaded)
        #expect(try cluster.submit("t").rejection == overloaded)
        #expect(try cluster.request(transaction(put("large"))).rejection == nil)
        #expect(try cluster.submit("t").rejection == nil)
    }

    @Test("new work is accepted up to twice the limit, and an integration's documents are counted until they leave")
    func reserve() throws {
        var cluster = try cluster(version: ClusterState.reservesSince)
        let kinds: [(String, [String])] = [("event", []), ("delivery", ["pending", "int"]), ("receipt", ["int"])]
        for (collection, tags) in kinds {
            #expect(try cluster.submit(collection).rejection == nil)
            var change: DocumentChange = put("int/1")
            change.collection = collection
            change.record.tags = tags
            change.record.body = Data(count: 7_000)
            #expect(try cluster.request(transaction(change) { $0.isNewWork = true }).rejection == nil)
        }
        #expect(try cluster.submit("t").rejection == .overloaded(retryAfterSeconds: 2))
        try cluster.restart()
        for (collection, _) in kinds {
            #expect(cluster.state.heldBytes(ofIntegration: "int") == Int(cluster.state.documentBytes.used))
            var removal = DocumentChange()
            removal.collection = collection
            removal.id = "int/1"
            try cluster.request(transaction(removal))
        }
        #expect(cluster.state.heldBytes(ofIntegration: "int") == 0)
    }

    @Test("a task's end is kept only for a callback or a rule")
    func taskEvents() throws {
        var cluster = try cluster()
        func run(_ id: String, _ change: (inout TaskSpec) -> Void = { _ in }) throws {
            try cluster.submit(id, change)
            try cluster.complete(id, finish: .completed)
        }
        try run("plain")
        try run("calls") { $0.automation.callbackURL = "https://example.com" }
        try cluster.request(transaction(put("rule") { $0.record.queue = DocumentName.rules(on: .taskCompleted) }))
        try run("watched")
        try run("silent") { $0.automation.isSilent = true }
        try cluster.submit("cancelled") { $0.autoExecute = false }
        try cluster.cancel("cancelled")
        try cluster.restart()
        #expect(
            cluster.state.documents("default", in: "events/tasks").map { $0.taskEvent?.taskID } == ["calls", "watched"])
    }

    @Test("run_at starts a held task, and never runs one again")
    func start() throws {
        var cluster = try cluster()
        try cluster.submit("t") { ($0.autoExecute, $0.automation.runAtWall) = (false, 5) }
        #expect(cluster.state.documents("default", in: DocumentName.start).map(\.record.dueWall) == [5])
        let release = transaction { $0.releasedTaskID = "t" }
        try cluster.request(release)
        try cluster.complete("t", finish: .completed)
        try cluster.request(release)
        #expect(try cluster.task("t").status == .completed && cluster.task("t").record.attempt == 1)
    }

    @Test("a restore and a quorum recovery pause automation if there is any", arguments: [true, false], [true, false])
    func pause(hasDocuments: Bool, isRestore: Bool) throws {
        var cluster = try cluster()
        if hasDocuments { try cluster.request(transaction(put("a"))) }
        if isRestore {
            Refounding(node: NodeID(1), name: "n", peerAddress: "a", generation: 2, wallTimeMicroseconds: 1)
                .apply(to: &cluster.state, term: cluster.term, folder: Incarnation(9), tenant: "default")
        } else {
            try cluster.propose(.generationRaised(.with { $0.generation = 2 }))
        }
        #expect(ids(cluster, DocumentName.status) == (hasDocuments ? [DocumentName.pause] : []))
    }

    @Test("version 8 refuses what version 9 adds")
    func version() throws {
        var cluster = try cluster(version: 8)
        #expect(try cluster.request(transaction(put("a"))).rejection == .invalid(field: "machine_version"))
        #expect(try cluster.submit("t") { $0.automation.runAtWall = 1 }.rejection == .invalid(field: "machine_version"))
    }
}

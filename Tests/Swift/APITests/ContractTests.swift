import ClusterState
import JSON
import LoopbackClient
import Raft
import Testing


/// What the OpenAPI document forbids and was taken all the same. `ProcessTests` look for more of it.
@Suite("Nothing is taken that the contract forbids")
struct ContractTests {
    private static let members = "/api/v1/cluster/members"

    @Test("an agent that AMAS brings is read with a consistency that there is, too")
    func consistencyOfBuiltInAgent() async throws {
        try await TestNode.run { node async throws in
            let path = "/api/v1/agents/code_analysis"
            #expect(try await node.get("\(path)?consistency=stale").status == 200)
            #expect(try await node.get("\(path)?consistency=").fields == ["consistency"])
            #expect(try await node.get(path, ["X-Amas-Index": "first"]).fields == ["X-Amas-Index"])
        }
    }

    @Test("a promotion takes no fields")
    func promotion() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            node.cluster.settle(voters: [1])
            let path = "\(Self.members)/1/promote"
            #expect(try await node.post(path, #"{"role":"gateway"}"#).fields == ["role"])
            #expect(try await node.post(path, "{}").status < 300)
        }
    }

    @Test("a new member has a name that is text and a port that can be reached")
    func newcomer() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            let wrong = try await node.post(Self.members, #"{"member_id":4,"peer_address":"a:0","name":4}"#)
            #expect(wrong.status == 422 && Set(wrong.fields) == ["peer_address", "name"])
            #expect(node.cluster.state.member(NodeID(4)) == nil)
        }
    }

    @Test("a member that comes back with a new folder keeps its name and its address")
    func newFolder() async throws {
        try await TestNode.run { node async throws in
            node.cluster.foundMembers(1)
            let path = "\(Self.members)/1/replace"
            let both = try await node.post(path, #"{"incarnation":"a1","name":"other","peer_address":"a:1"}"#)
            #expect(both.status == 422 && Set(both.fields) == ["name", "peer_address"])
            #expect(try await node.post(path, #"{"incarnation":"+a1"}"#).fields == ["incarnation"])
        }
    }

    @Test("a wrong place in a task's events is named, wherever a right one stands")
    func placesInEvents() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            let path = "/api/v1/tasks/task_1/events"
            #expect(try await node.get("\(path)?cursor=0.0&after=soon").fields == ["after"])
            #expect(try await node.get("\(path)?after=0.0", ["Last-Event-ID": ""]).fields == ["Last-Event-ID"])
        }
    }

    @Test("the links of a task's events lead to the end, wherever one begins", arguments: ["after", "cursor"])
    func linksOfEvents(_ name: String) async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            let path = "/api/v1/tasks/task_1/events"
            let total = try #require(try await node.get(path).json["total"]?.integer)
            var (next, pages) = (Optional("\(path)?limit=1&\(name)=0.0"), 0 as Int64)
            while let link = next, pages <= total {
                next = try await node.get(link).headers["link"].map { String($0.dropFirst().prefix { $0 != ">" }) }
                pages += 1
            }
            #expect(pages == total)
        }
    }

    @Test("a number in a query is written in digits", arguments: ["limit", "offset", "priority"])
    func signedNumbers(_ name: String) async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.get("/api/v1/tasks?\(name)=5").status == 200)
            #expect(try await node.get("/api/v1/tasks?\(name)=%2B5").fields == [name])
        }
    }

    @Test("80.0 is a whole number, as JSON Schema has it, and 80.5 is none")
    func wholeNumbers() async throws {
        try await TestNode.run { node async throws in
            for (number, status) in [("80.0", 201), ("8e1", 201), ("80.5", 422)] {
                let task = #"{"title":"t","task_type":"code_analysis","target":".","max_attempts":\#(number)}"#
                #expect(try await node.post("/api/v1/tasks", task).status == status, "\(number)")
            }
        }
    }

    @Test("an idempotency key has quotes around it or none")
    func quotedKeys() async throws {
        try await TestNode.run { node async throws in
            for key in ["a\"b", "\"a", "\""] {
                let reply = try await node.post("/api/v1/tasks", "{}", ["Idempotency-Key": key])
                #expect(reply.status == 400 && reply.fields == ["Idempotency-Key"], "\(key)")
            }
        }
    }

    @Test("a cursor from beyond all time is no fault of PostgreSQL's")
    func farCursor() async throws {
        try await StoredNode.run { setting in
            setting.run("task_1")
            try await setting.project()
            let reply = try await setting.node.get("/api/v1/tasks?cursor=7fffffffffffffff.x")
            #expect(reply.status == 200 && reply.json["tasks"]?.array?.count == 1, "\(reply.text)")
        }
    }
}

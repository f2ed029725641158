import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Agents that clients make")
struct AgentTests {
    func cluster(limits: Limits = .version1) throws -> Cluster {
        try Cluster(nodes: 1, limits: limits, version: ClusterState.agentsSince)
    }

    @Test("one is made, changed by whoever has seen it as it is, and removed")
    func course() throws {
        var cluster = try cluster()
        let made = try cluster.define("reviewer")
        let first = try #require(cluster.state.agent(tenant: "default", id: "reviewer"))
        #expect(made.outcome == .done(count: 1) && first.revision == Revision(generation: 1, index: made.index))
        #expect(first.record.version == 1 && first.record.createdBy == "alice")

        func rename(_ spec: inout AgentSpec) { spec.name = "Strict reviewer" }
        #expect(try cluster.define("reviewer", rename).rejection == .alreadyExists)
        #expect(try cluster.define("reviewer", observing: 1, rename).rejection == .stale)
        cluster.pass(milliseconds: 5)
        let seen = first.record.revision
        #expect(try cluster.define("reviewer", observing: seen, by: "bob", rename).outcome == .done(count: 1))
        let second = try #require(cluster.state.agent(tenant: "default", id: "reviewer")).record
        #expect(second.version == 2 && second.spec.name == "Strict reviewer")
        #expect(second.createdBy == "alice" && second.updatedBy == "bob")
        #expect(second.createdWall == first.record.createdWall && second.updatedWall > second.createdWall)

        #expect(try cluster.remove("reviewer", observing: seen).rejection == .stale)
        #expect(try cluster.remove("reviewer", observing: second.revision).outcome == .done(count: 1))
        #expect(try cluster.remove("reviewer").rejection == .unknownAgent)
        #expect(try cluster.define("reviewer", observing: second.revision).rejection == .unknownAgent)
    }

    @Test("the same definition again changes nothing; one that only looks the same is another")
    func repeated() throws {
        var cluster = try cluster()
        try cluster.define("a") { $0.prompt = "fa\u{E7}ade" }
        let before = cluster.state.agent(tenant: "default", id: "a")?.record
        #expect(try cluster.define("a") { $0.prompt = "fa\u{E7}ade" }.outcome == .done(count: 0))
        #expect(cluster.state.agent(tenant: "default", id: "a")?.record == before)
        #expect(try cluster.define("a") { $0.prompt = "fac\u{327}ade" }.rejection == .alreadyExists)
    }

    @Test("a tenant has its own, in the order of their ids, over a snapshot too")
    func listed() throws {
        var cluster = try cluster()
        for id in ["b", "c", "a"] { try cluster.define(id) }
        try cluster.define("b", tenant: "defaults")
        try cluster.restart()
        #expect(cluster.state.agents(tenant: "default").map(\.id) == ["a", "b", "c"])
        #expect(cluster.state.agents(tenant: "defaults").map(\.id) == ["b"])
        #expect(cluster.state.agents(tenant: "defau").isEmpty)
        #expect(cluster.state.agent(tenant: "defaults", id: "a")?.id == nil)
    }

    @Test("there are only so many; those there are can still be changed")
    func bounded() throws {
        var limits = Limits()
        limits.agents = 2
        var cluster = try cluster(limits: limits)
        let made = try cluster.define("a")
        try cluster.define("b", tenant: "other")
        #expect(try cluster.define("c").rejection == .tooManyAgents(limit: 2))
        let seen = Revision(generation: 1, index: made.index).rawValue
        #expect(try cluster.define("a", observing: seen) { $0.model = "groq" }.rejection == nil)
        try cluster.remove("a")
        #expect(try cluster.define("c").rejection == nil)
    }

    struct BadAgent: Sendable, CustomTestStringConvertible {
        let field: String
        let change: @Sendable (inout AgentDefined) -> Void
        var testDescription: String { field }
    }

    static let badAgents: [BadAgent] = [
        BadAgent(field: "agent_id") { $0.agentID = "" },
        BadAgent(field: "agent_id") { $0.agentID = "Reviewer" },
        BadAgent(field: "agent_id") { $0.agentID = String(repeating: "x", count: 65) },
        BadAgent(field: "requested_by") { $0.requestedBy = "" },
        BadAgent(field: "spec.name") { $0.spec.name = "" },
        BadAgent(field: "spec.description") { $0.spec.description_p = String(repeating: "x", count: 4_097) },
        BadAgent(field: "spec.prompt") { $0.spec.prompt = String(repeating: "x", count: 16 << 10 + 1) },
        BadAgent(field: "spec.model") { $0.spec.model = String(repeating: "x", count: 129) },
        BadAgent(field: "spec.tools") { $0.spec.tools = [] },
        BadAgent(field: "spec.tools") { $0.spec.tools = Array(repeating: "read_file", count: 33) },
        BadAgent(field: "spec.task_types") { $0.spec.taskTypes = [""] },
        BadAgent(field: "spec.task_types") { $0.spec.taskTypes = Array(repeating: "review", count: 17) },
    ]

    @Test("a field outside its range is named, and nothing is made", arguments: badAgents)
    func validation(bad: BadAgent) throws {
        var cluster = try cluster()
        var definition = AgentDefined.reviewer
        bad.change(&definition)
        #expect(try cluster.request(.agentDefined(definition)).rejection == .invalid(field: bad.field))
        #expect(cluster.state.agents(tenant: "default").isEmpty)
    }

    @Test("before version 6 there are none")
    func tooEarly() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.agentsSince - 1)
        #expect(try cluster.define("a").rejection == .invalid(field: "machine_version"))
        #expect(try cluster.remove("a").rejection == .invalid(field: "machine_version"))
    }
}

extension AgentDefined {
    static var reviewer: AgentDefined {
        .with {
            $0.agentID = "reviewer"
            $0.requestedBy = "alice"
            $0.spec.name = "Reviewer"
            $0.spec.prompt = "Look for what is missing."
            $0.spec.tools = ["read_file"]
            $0.spec.taskTypes = ["review"]
        }
    }
}

extension Cluster {
    @discardableResult
    mutating func define(
        _ id: String, observing revision: UInt64 = 0, by person: String = "alice", tenant: String = "default",
        _ change: (inout AgentSpec) -> Void = { _ in }
    ) throws -> Applied {
        var definition = AgentDefined.reviewer
        definition.agentID = id
        definition.observedRevision = revision
        definition.requestedBy = person
        change(&definition.spec)
        return try request(.agentDefined(definition), tenant: tenant)
    }

    @discardableResult
    mutating func remove(_ id: String, observing revision: UInt64 = 0) throws -> Applied {
        try request(
            .agentRemoved(
                .with {
                    $0.agentID = id
                    $0.observedRevision = revision
                    $0.requestedBy = "alice"
                }))
    }
}

import AgentRuntime
import ClusterState
import Egress
import Foundation
import JSON
import Orchestration
import Testing

/// Which agents a task gets that names none.
@Suite("Selection")
struct SelectionTests {
    private static func agent(_ id: AgentID, for type: TaskType, parameter: String) -> AgentDeclaration {
        AgentDeclaration(
            id: id, name: id.rawValue, description: "", taskTypes: [type], tools: [], prompt: "", target: [],
            parameters: [ParameterDeclaration(parameter, .text(maximumBytes: 100), "what it is about")],
            needsOneOf: [parameter])
    }

    private static func select(_ type: TaskType, _ parameters: [String: JSONValue]) throws -> Selection? {
        let catalog = AgentCatalog([
            agent("reader", for: "reading", parameter: "text"), agent("listener", for: "reading", parameter: "sound"),
        ])
        return try select(type, parameters, from: catalog)
    }

    private static func select(_ type: TaskType, _ parameters: [String: JSONValue], from catalog: AgentCatalog) throws
        -> Selection?
    {
        Candidates(
            for: type, input: AgentInput(parameters: parameters),
            among: KnownAgents(catalog, in: ClusterState(), tenant: ""),
            try Workspace(roots: [FileManager.default.temporaryDirectory.path]), EgressPolicy()
        ).map(Selection.init(firstOf:))
    }

    @Test("the first agent for the type that can do something with the input takes it, and says who could not")
    func able() throws {
        let first = try #require(try Self.select("reading", ["text": "a"]))
        #expect(first.agent == "reader" && first.reasons == ["reader takes reading"])
        let second = try #require(try Self.select("reading", ["sound": "a"]))
        #expect(second.agent == "listener")
        #expect(second.reasons == ["listener takes reading", "reader takes it too, but not this input"])
    }

    @Test("who could have done it as well is named")
    func passedOver() throws {
        let catalog = AgentCatalog([
            Self.agent("first", for: "reading", parameter: "text"),
            Self.agent("second", for: "reading", parameter: "text"),
        ])
        let selection = try Self.select("reading", ["text": "a"], from: catalog)
        #expect(
            selection?.reasons == ["first takes reading", "second takes it too, and gets the tasks that name it"])
    }

    @Test("where nobody can do anything with the input, the first says what is wrong with it")
    func nobodyAble() throws {
        #expect(try Self.select("reading", [:])?.agent == "reader")
    }

    @Test("a type that no agent takes has no selection")
    func unknownType() throws {
        #expect(try Self.select("cooking", ["text": "a"]) == nil)
    }
}

import AgentRuntime
import ClusterState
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
        let request = SelectionRequest(
            taskType: type, input: AgentInput(target: nil, parameters: parameters, title: "", description: ""),
            workspace: try Workspace(roots: [FileManager.default.temporaryDirectory.path]))
        return TableSelector().select(request, among: KnownAgents(catalog, in: ClusterState(), tenant: ""), seed: 1)
    }

    @Test("the first agent for the type that can do something with the input takes it, and says who could not")
    func able() throws {
        let first = try #require(try Self.select("reading", ["text": "a"]))
        #expect(first == Selection(agents: ["reader"], reasons: ["reader takes reading"]))
        let second = try #require(try Self.select("reading", ["sound": "a"]))
        #expect(second.agents == ["listener"])
        #expect(second.reasons == ["listener takes reading", "reader takes it too, but not this input"])
    }

    @Test("who could have done it as well is named")
    func passedOver() throws {
        let catalog = AgentCatalog([
            Self.agent("first", for: "reading", parameter: "text"),
            Self.agent("second", for: "reading", parameter: "text"),
        ])
        let request = SelectionRequest(
            taskType: "reading", input: AgentInput(parameters: ["text": "a"]),
            workspace: try Workspace(roots: [FileManager.default.temporaryDirectory.path]))
        let selection = TableSelector().select(
            request, among: KnownAgents(catalog, in: ClusterState(), tenant: ""), seed: 1)
        #expect(
            selection?.reasons == ["first takes reading", "second takes it too, and gets the tasks that name it"])
    }

    @Test("where nobody can do anything with the input, the first says what is wrong with it")
    func nobodyAble() throws {
        #expect(try Self.select("reading", [:])?.agents == ["reader"])
    }

    @Test("a type that no agent takes has no selection")
    func unknownType() throws {
        #expect(try Self.select("cooking", ["text": "a"]) == nil)
    }
}

import AgentRuntime
import AnalysisKit
import BuiltinAgents
import SecurityAgents
import TestSupport
import Testing

@Suite("Custom agents")
struct CustomAgentTests {
    @Test("a custom agent lists the info findings that the built-in one only counts")
    func infoFindings() async throws {
        let folder = try TemporaryFolder()
        for number in 0..<25 { try folder.write("f\(number).py", "# TODO: step \(number)\nx = 1\n") }
        let catalog = AgentCatalog.builtIn()
        let custom = catalog.agent(
            "notes", name: "n", description: "", taskTypes: ["n"], tools: ["markers"], prompt: "")
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        for (declaration, count) in [(custom, 25), (catalog.agent("code_analysis"), 0)] {
            let result = try await Agent(try #require(declaration)).run(AgentInput(target: "."), in: context)
            #expect(result.findings.count { $0.severity == .info } == count)
        }
    }
}

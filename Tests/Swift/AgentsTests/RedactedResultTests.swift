import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Redacted results")
struct RedactedResultTests {
    @Test("what may not be kept is in no text of a result")
    func texts() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", "eval(x)  # TODO ask Zaphod\n")
        var context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let plain = try await Agent(.codeAnalysis()).run(AgentInput(target: "."), in: context)
        context.redact = { $0.replacing("Zaphod", with: "[NAME]") }
        let redacted = try await Agent(.codeAnalysis()).run(AgentInput(target: "."), in: context)
        #expect(String(decoding: plain.json, as: UTF8.self).contains("Zaphod"))
        #expect(!String(decoding: redacted.json, as: UTF8.self).contains("Zaphod"))
        #expect(redacted.findings.map(\.id) == plain.findings.map(\.id))
    }
}

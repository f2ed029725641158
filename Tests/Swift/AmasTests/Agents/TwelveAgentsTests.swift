import AgentRuntime
import AnalysisKit
import BuiltinAgents
import JSON
import PlantedFaults
import Testing

/// A real node, its public API, and real targets: nothing stands in for a part of the program.
@Suite("The twelve agents through the API", .serialized)
struct TwelveAgentsTests {
    private static let agents = AgentCatalog.builtIn().declarations

    /// Runs a node, with everything that its agents are to examine.
    private func run(
        _ settings: (TestNodes) -> [String] = { _ in [] },
        _ body: (AgentNode, [Assignment], PlantedServers) async throws -> Void
    ) async throws {
        let nodes = try await TestNodes(1)
        let servers = try PlantedServers(in: nodes.folder)
        let projects = try await PlantedWorkspace(folder: nodes.folder + "/workspace").assignments()
        try await AgentNode.run(nodes, servers.settings + settings(nodes)) { node in
            try await body(node, projects + servers.assignments, servers)
        }
    }

    @Test("each agent finds every planted fault where it stands, with evidence, and nothing else")
    func planted() async throws {
        try await run { node, assignments, servers in
            try await servers.waitUntilAlarmed()
            var found: [AgentID: Set<Planted>] = [:]
            for assignment in assignments {
                let result = try await node.complete(assignment).result
                #expect(result.success && result.provider == "builtin", "\(assignment.target ?? ""): \(result.summary)")
                for finding in result.findings {
                    #expect(!finding.evidence.isEmpty && !finding.remediation.isEmpty, "\(Planted(finding))")
                }
                found[assignment.agent, default: []].formUnion(assignment.reading(result))
            }
            #expect(Self.agents.count == 12)
            for agent in Self.agents.map(\.id) {
                let planted = Set(assignments.filter { $0.agent == agent }.flatMap(\.planted))
                let score = DetectionScore(planted: planted, found: found[agent] ?? [])
                print("\(agent) through the API: \(score)")
                #expect(!planted.isEmpty && score.isPerfect, "\(agent): \(score)")
            }
        }
    }

    @Test("a model may look closer with each agent's tools and with no other, and corrects a bad answer once")
    func reasoned() async throws {
        let model = try await ModelStandIn()
        let answer = #"""
            {"summary": "It is as the tools say.", "report": "See below.", "recommendations": [], "key_findings": [],
             "confidence": 0.5}
            """#
        try await run({ model.settings(keyFile: $0.folder + "/api-key") }) { node, assignments, _ in
            for agent in Self.agents {
                let tool = try #require(agent.tools.first).name
                let assignment = try #require(assignments.first { $0.agent == agent.id && !$0.planted.isEmpty })
                guard assignment.target != nil else {
                    // With nothing to look at more closely, the first call requests the schema.
                    try await model.say([["text": .string(answer)]])
                    #expect(try await node.complete(assignment).result.summary == "It is as the tools say.")
                    let request = try await model.lastRequest()
                    #expect(request["tools"] == nil && request["response_format"] != nil)
                    continue
                }
                try await model.say([
                    ["tool": .string(tool.rawValue)], ["tool": "read_mail"], ["text": "Sure!"],
                    ["text": .string(answer)],
                ])
                let outcome = try await node.complete(assignment)
                let result = outcome.result
                let warning = result.coverage?.partial == true ? " Partial result. " : ""
                #expect(result.summary.hasPrefix("It is as the tools say." + warning))
                #expect(!warning.isEmpty || result.summary == "It is as the tools say.")
                #expect(result.provider == ModelStandIn.provider)
                #expect(result.attempts.map(\.provider) == Array(repeating: ModelStandIn.provider, count: 4))
                #expect(result.attempts.map(\.outcome) == ["completed", "completed", "malformed_answer", "completed"])
                #expect(outcome.task["execution_metadata"]?["providers"] == [.string(ModelStandIn.provider)])
                #expect(result.tools.count { $0.name == tool } == 2, "it has looked closer")
                #expect(result.safety.flags == ["unknown_tool_requested"])
                let told = (try await model.lastRequest()["messages"]?.arrayValue ?? [])
                    .compactMap { $0["content"]?.stringValue }.filter { $0.hasPrefix("Result of ") }
                #expect(
                    told.count == 2 && told[0].contains(": <evidence") && told[1].contains(": There is no such tool"))
                let score = DetectionScore(planted: assignment.planted, found: assignment.reading(result))
                #expect(score.isPerfect, "\(agent.id): \(score)")
            }
        }
    }
}

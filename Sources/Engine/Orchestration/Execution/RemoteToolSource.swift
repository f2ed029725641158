public import AgentRuntime
public import AnalysisKit

/// Connects a step to the MCP tools of its agent.
public protocol RemoteToolSource: Sendable {
    /// Closes the connections when `body` has ended.
    /// - Parameter names: `SERVER/TOOL`, or `SERVER/*` for all tools of a server.
    func withTools(
        _ names: [String], of agent: AgentID, _ body: (RemoteTools) async throws(AgentError) -> AgentResult
    ) async throws(AgentError) -> AgentResult
}

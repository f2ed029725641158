public import AgentRuntime
public import AnalysisKit
public import ClusterState
import Secrets

/// Gives a step the MCP tools of its agent, in sessions of its own.
public struct MCPTools: Sendable {
    /// A request to a model can define this many tools.
    private static let toolLimit = 128

    private let servers: MCPServers
    private let state: @Sendable () -> ClusterState
    private let store: @Sendable (DocumentsChanged) async -> Void

    /// - Parameter store: proposes a change; it may be lost.
    public init(
        _ servers: MCPServers, state: @escaping @Sendable () -> ClusterState,
        store: @escaping @Sendable (DocumentsChanged) async -> Void
    ) {
        (self.servers, self.state, self.store) = (servers, state, store)
    }

    /// The server and the tool in `SERVER/TOOL`.
    public static func parts(of name: String) -> (server: String, tool: String)? {
        let parts = name.split(separator: "/", maxSplits: 1)
        return parts.count == 2 ? (String(parts[0]), String(parts[1])) : nil
    }

    public func withTools(
        _ names: [String], of agent: AgentID, _ body: (RemoteTools) async throws(AgentError) -> AgentResult
    ) async throws(AgentError) -> AgentResult {
        var connections: [MCPConnection] = []
        let result: Result<AgentResult, AgentError>
        do throws(AgentError) {
            let wanted = names.compactMap(Self.parts)
            for name in Set(wanted.map(\.server)).sorted() { connections.append(try await connect(name, for: agent)) }
            result = .success(try await body(try tools(wanted, of: connections)))
        } catch {
            result = .failure(error)
        }
        for connection in connections { await connection.close() }
        return try result.get()
    }

    private func connect(_ name: String, for agent: AgentID) async throws(AgentError) -> MCPConnection {
        let state = state()
        guard var stored = servers.find(name, in: state), stored.revision != 0 else {
            throw .unavailable(reason: "MCP server \(name) is not registered", mayPass: false)
        }
        // Another team may have registered this name since the agent was saved.
        if state.settings.separatesTeams, let server = stored.server.ownership,
            state.agent(tenant: servers.tenant, id: agent.rawValue)?.record.ownership.scope.contains(server) != true
        {
            throw .unavailable(reason: "MCP server \(name) belongs to another team than the agent", mayPass: false)
        }
        let credentials: MCPCredentials
        do throws(SecretError) {
            credentials = try await servers.credentials(of: stored.server, in: state)
        } catch {
            throw .unavailable(reason: "MCP server \(name): \(error)", mayPass: error != .damaged)
        }
        let connection: MCPConnection
        do throws(MCPError) {
            connection = try await servers.connect(stored.server, with: credentials)
        } catch .cancelled {
            throw .cancelled
        } catch .busy {
            throw .pending(reason: "MCP server \(name): \(MCPError.busy)")
        } catch {
            throw .unavailable(reason: "MCP server \(name): \(error)", mayPass: error.mayPass)
        }
        // Later steps use the revision. The tools are only for the operator to see: each step compares them itself.
        if connection.server.tools != stored.server.tools
            || connection.server.protocolVersion != stored.server.protocolVersion
        {
            stored.server = connection.server
            await store(stored.change)
        }
        return connection
    }

    private func tools(_ wanted: [(server: String, tool: String)], of connections: [MCPConnection]) throws(AgentError)
        -> RemoteTools
    {
        var tools = RemoteTools()
        for connection in connections {
            let names = Set(wanted.filter { $0.server == connection.server.name }.map(\.tool))
            for tool in connection.server.tools where names.contains(tool.name) || names.contains("*") {
                if let usable = connection.remoteTool(tool, counting: servers.calls) {
                    tools.tools.append(usable)
                } else if names.contains(tool.name) || tool.status == .changed {
                    tools.notes.append("The tool \(connection.server.name)/\(tool.name) \(tool.obstacle).")
                }
            }
        }
        guard !tools.tools.isEmpty else {
            throw .unavailable(
                reason: (["None of the agent's MCP tools can be used."] + tools.notes).joined(separator: " "),
                mayPass: false)
        }
        guard tools.tools.count <= Self.toolLimit else {
            throw .unavailable(
                reason: "The agent has \(tools.tools.count) MCP tools; the limit is \(Self.toolLimit). "
                    + "Name those that it needs as SERVER/TOOL, or disable the others.", mayPass: false)
        }
        return tools
    }
}

extension MCPTool {
    fileprivate var obstacle: String {
        switch status {
        case .accepted: "is disabled"
        case .new: "is disabled until it is accepted"
        case .changed: "has changed, and is disabled until it is accepted again"
        case .missing: "is no longer offered by its server"
        }
    }
}

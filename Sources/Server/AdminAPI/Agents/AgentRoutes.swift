package import APICore
package import APISupport
import Access
package import AgentRuntime
import HTTPTypes
package import MCP
package import Providers

/// Built-in and custom agents.
package struct AgentRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let catalog: AgentCatalog
    let router: ProviderRouter
    let mcp: MCPServers?
    let database: HistoryReader
    let shape: RequestShape<AgentDraft>

    package init(
        _ context: APIContext, catalog: AgentCatalog, router: ProviderRouter, mcp: MCPServers?, database: HistoryReader
    ) {
        self.context = context
        self.catalog = catalog
        self.router = router
        self.mcp = mcp
        self.database = database
        shape = AgentDraft.shape(within: context.configuration.limits)
    }

    package var schemas: [NamedSchema] { Schemas.agents }

    package var routes: [Route] {
        let (list, one) = ("/api/v1/agents", "/api/v1/agents/{agent_id}")
        let agent = { (status: Int, text: String) in Route.Response(status, text, schema: "Agent") }
        let conflict = Route.Response(409, "The agent is built in, or was modified concurrently.", schema: "Problem")
        return [
            Route(
                method: .get, path: list, access: .needs(.readAgents), operation: "list_agents",
                summary: "List built-in and custom agents.",
                query: PageRequest.parameters + [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "All agents.", schema: "AgentList")],
                handler: listAgents),
            Route(
                method: .get, path: one, access: .needs(.readAgents), operation: "read_agent",
                summary: "Get an agent with its tools and parameters.", query: [.consistency],
                headers: ["X-Amas-Index", "If-None-Match"], responses: [agent(200, "The agent.")], handler: readAgent),
            Route(
                method: .post, path: list, access: .needs(.changeAgents), operation: "create_agent",
                summary: "Create a custom agent from tools, or for the workers of a queue. It is available on all nodes at once.",
                headers: ["Idempotency-Key"], body: .json(schema: "NewAgent", isOptional: false),
                responses: [
                    agent(201, "The created agent."),
                    .init(409, "An agent with this ID already exists.", schema: "Problem"),
                ],
                handler: createAgent),
            Route(
                method: .patch, path: one, access: .needs(.changeAgents), operation: "change_agent",
                summary: "Update the given fields of a custom agent. Applies to steps that start afterwards.",
                headers: ["If-Match"], body: .json(schema: "AgentChange", isOptional: false),
                responses: [agent(200, "The updated agent."), conflict], handler: changeAgent),
            Route(
                method: .delete, path: one, access: .needs(.changeAgents), operation: "delete_agent",
                summary: "Delete a custom agent. Steps that use it and have not started will fail.",
                headers: ["If-Match"],
                responses: [.init(204, "Deleted."), conflict], handler: deleteAgent),
        ]
    }
}

package import APICore
import APISupport
import Access
import ClusterState
import Egress
import HTTPTypes
import JSON
package import MCP
import Orchestration
import RaftServer
import Secrets
import Telemetry

/// The MCP servers whose tools agents may use. No route returns a credential.
package struct MCPServerRoutes: RouteGroup, RequestHandler {
    static let timeoutSeconds: ClosedRange<Int> = 1...3_600
    private static let path: String = "/api/v1/mcp/servers"

    package let context: APIContext
    private let mcp: MCPServers?

    package init(_ context: APIContext, mcp: MCPServers?) {
        self.context = context
        self.mcp = mcp
    }

    package var schemas: [NamedSchema] { Schemas.mcpServers }

    package var routes: [Route] {
        let (all, one) = (Self.path, "\(Self.path)/{server_name}")
        let server = Route.Response(200, "The server with its tools.", schema: "MCPServer")
        let unreachable = Route.Response(
            409, "The server cannot be used, or was modified concurrently.", schema: "Problem")
        return [
            Route(
                method: .get, path: all, access: .needs(.readAgents), operation: "list_mcp_servers",
                summary: "List the MCP servers with their tools.", query: PageRequest.parameters,
                responses: [.init(200, "A page of servers.", schema: "MCPServerList")], handler: list),
            Route(
                method: .post, path: all, access: .needs(.changeIntegrations), operation: "create_mcp_server",
                summary: "Register a Streamable HTTP server, and accept the tools that it lists now.",
                body: .json(schema: "NewMCPServer", isOptional: false),
                responses: [
                    .init(201, "The server with its tools.", schema: "MCPServer"),
                    .init(409, "The name is in use, or the server cannot be used.", schema: "Problem"),
                ], handler: create),
            Route(
                method: .get, path: one, access: .needs(.readAgents), operation: "read_mcp_server",
                summary: "Get an MCP server.",
                responses: [server], handler: { call throws(Problem) in answer(try await find(call).stored.server) }),
            Route(
                method: .patch, path: one, access: .needs(.changeIntegrations), operation: "change_mcp_server",
                summary: "Change a server's URL, headers or timeout. Another origin needs the headers again.",
                body: .json(schema: "MCPServerChange", isOptional: false), responses: [server, unreachable],
                handler: change),
            Route(
                method: .delete, path: one, access: .needs(.changeIntegrations), operation: "delete_mcp_server",
                summary: "Delete a server, its credentials and what was accepted of its tools.",
                responses: [.init(204, "Deleted.")], handler: delete),
            Route(
                method: .post, path: "\(one)/refresh", access: .needs(.changeIntegrations),
                operation: "refresh_mcp_server",
                summary: "List the server's tools again. New and changed tools are disabled until they are accepted.",
                body: .json(schema: "Nothing", isOptional: true), responses: [server, unreachable], handler: refresh),
            Route(
                method: .patch, path: "\(one)/tools/{tool_name}", access: .needs(.changeIntegrations),
                operation: "change_mcp_tool",
                summary: "Set a tool's policy, or accept its current definition.",
                body: .json(schema: "MCPToolChange", isOptional: false),
                responses: [server, .init(409, "The tool has changed again.", schema: "Problem")], handler: changeTool),
        ]
    }

    private func servers() throws(Problem) -> MCPServers {
        guard let servers = mcp else { throw Problem(.wrongState, "this node has no MCP client") }
        try cluster.state.requireWorkers(for: "an MCP server")
        return servers
    }

    private func find(_ call: Call) async throws(Problem) -> (stored: StoredServer, state: ClusterState) {
        let state = try await newest()
        guard let stored = mcp?.find(call.parameters[0], in: state), stored.server.isUsable(by: call.caller) else {
            throw Problem(.notFound, "MCP server not found")
        }
        guard [.get, .head].contains(call.head.method) || call.caller.reaches(stored.server.ownership ?? .unknown)
        else {
            throw Problem(.forbidden, "all teams use this MCP server, so only an administrator can change it")
        }
        return (stored, state)
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let (request, state) = (try PageRequest(call, limits), try await newest())
        let servers = (mcp?.all(in: state) ?? []).filter { $0.server.isUsable(by: call.caller) }
        return request.page(of: servers, id: \.server.name).answer(
            "servers", from: state, to: call
        ) {
            json, stored in json.object(stored.server.write)
        }
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        let body = try object(call.body, fields: ["name", "url", "headers", "timeout_seconds", "team"])
        var fields = BodyFields(body)
        var stored = StoredServer(MCPServer(name: fields.requiredText("name", 1...40)))
        if !MCPServer.isName(stored.server.name) {
            fields.refuse("name", "must be characters of a-z, 0-9, hyphens and underscores")
        }
        stored.server.ownership = Ownership(owner: call.caller.name, team: try team(body["team"], call))
        fields.require("url")
        var credentials = MCPCredentials(url: "", headers: [:])
        try read(body, &fields, into: &stored.server, &credentials)
        let (servers, state) = (try servers(), try await newest())
        guard servers.find(stored.server.name, in: state) == nil else {
            throw Problem(.wrongState, "an MCP server with this name exists")
        }
        let table: SharedTable = servers.table(in: state)
        guard state.hasRoom(in: table, for: call.caller.name) else {
            throw Problem(.tooMany(limit: UInt64(table.limit.limit)))
        }
        var answer = try await store(stored, with: credentials, in: state, call)
        (answer.status, answer.headers[.location]) = (201, "\(Self.path)/\(stored.server.name)")
        return answer
    }

    private func change(_ call: Call) async throws(Problem) -> Answer {
        let body = try object(call.body, fields: ["url", "headers", "timeout_seconds"])
        var (stored, state) = try await find(call)
        var fields = BodyFields(body)
        let isStdio = stored.server.url.isEmpty
        for field in ["url", "headers"] where isStdio && body[field] != nil {
            fields.refuse(field, "cannot be set: the configuration file defines this server")
        }
        let old = try? EgressURL(stored.server.url).endpoint
        let replacesAll = body["url"] != nil && body["headers"] != nil
        var credentials =
            replacesAll ? MCPCredentials(url: "", headers: [:]) : try await credentials(of: stored.server, state)
        try read(body, &fields, into: &stored.server, &credentials)
        guard body["url"] != nil || body["headers"] != nil else { return try await commit(stored.change, call) }
        guard body["headers"] != nil || credentials.headers.isEmpty || (try? EgressURL(credentials.url).endpoint) == old
        else {
            throw .invalid(
                "headers", "is required with a URL of another origin, which must not get the stored credentials")
        }
        return try await store(stored, with: credentials, in: state, call)
    }

    private func read(
        _ body: JSONNode, _ fields: inout BodyFields, into server: inout MCPServer, _ credentials: inout MCPCredentials
    ) throws(Problem) {
        let range = Int64(Self.timeoutSeconds.lowerBound)...Int64(Self.timeoutSeconds.upperBound)
        if let seconds = fields.integer("timeout_seconds", range) { server.timeoutSeconds = Int(seconds) }
        if let url = fields.text("url", 1...2_048) {
            credentials.url = url
            if (try? EgressURL(url)) == nil { fields.refuse("url", "must be an http or https URL without a user name") }
        }
        if let headers = body["headers"].map(JSONValue.init) {
            credentials.headers = (headers.objectValue ?? [:]).compactMapValues(\.stringValue)
            if credentials.headers.count != headers.objectValue?.count || headers.written().count > 12 << 10 {
                fields.refuse("headers", "must be an object of strings, of at most 12 KiB")
            }
        }
        try fields.check()
    }

    /// Connects first, so that only a server that works is stored.
    private func store(_ stored: StoredServer, with credentials: MCPCredentials, in state: ClusterState, _ call: Call)
        async throws(Problem) -> Answer
    {
        guard let url = try? EgressURL(credentials.url) else { throw .invalid("url", "is invalid") }
        var stored = stored
        stored.server.url = url.description
        stored.server = try await refreshed(stored.server, with: credentials)
        let servers = try servers()
        let change: DocumentsChanged
        do throws(SecretError) {
            change = try await servers.change(stored, to: credentials, at: url, in: state)
        } catch {
            throw Problem(error.isLocal ? .notReady : .wrongState, error.description)
        }
        return try await commit(change, call)
    }

    private func refresh(_ call: Call) async throws(Problem) -> Answer {
        _ = try fields(of: call, known: [])
        var (stored, state) = try await find(call)
        stored.server = try await refreshed(stored.server, with: try await credentials(of: stored.server, state))
        return try await commit(stored.change, call)
    }

    private func changeTool(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["policy", "accept"])
        let (word, digest) = (fields.text("policy", 1...64), fields.text("accept", 64...64))
        let policy = word.flatMap(MCPTool.Policy.init)
        if word != nil, policy == nil {
            fields.refuse("policy", "must be one of \(MCPTool.Policy.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        try fields.check()
        var stored = try await find(call).stored
        guard let place = stored.server.tools.firstIndex(where: { $0.name == call.parameters[1] }) else {
            throw Problem(.notFound, "the server has no tool with this name")
        }
        if let policy { stored.server.tools[place].policy = policy }
        if let digest {
            guard digest == stored.server.tools[place].digest else {
                throw Problem(.wrongState, "the tool has another digest; review its current definition")
            }
            stored.server.tools[place].accept()
        }
        return try await commit(stored.change, call)
    }

    private func delete(_ call: Call) async throws(Problem) -> Answer {
        let (stored, state) = try await find(call)
        try await propose(try servers().deletion(of: stored, in: state), call)
        return Answer(status: 204)
    }

    private func credentials(of server: MCPServer, _ state: ClusterState) async throws(Problem) -> MCPCredentials {
        let servers = try servers()
        do throws(SecretError) {
            return try await servers.credentials(of: server, in: state)
        } catch {
            throw Problem(error.isLocal ? .notReady : .wrongState, error.description)
        }
    }

    private func refreshed(_ server: MCPServer, with credentials: MCPCredentials) async throws(Problem) -> MCPServer {
        let servers = try servers()
        do throws(MCPError) {
            return try await servers.refreshed(server, with: credentials)
        } catch {
            throw Problem(.wrongState, "cannot list the tools of \(server.name): \(error)")
        }
    }

    private func commit(_ change: DocumentsChanged, _ call: Call) async throws(Problem) -> Answer {
        try await propose(change, call)
        guard let stored = try servers().find(change.changes[0].id, in: cluster.state) else {
            throw Problem(.notFound, "MCP server not found")
        }
        return answer(stored.server)
    }

    private func propose(_ change: DocumentsChanged, _ call: Call) async throws(Problem) {
        _ = try servers()
        guard change.changes[0].record.body.count <= Limits.version1.documentBytes else {
            throw Problem(
                .wrongState, "the server's tool definitions exceed \(Limits.version1.documentBytes >> 10) KiB")
        }
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.documentsChanged(change), for: call)
        } catch {
            throw Problem(write: error)
        }
        guard case .rejected(let rejection) = outcome else { return }
        throw rejection == .stale
            ? Problem(.wrongState, "the server was modified concurrently; retry the request") : Problem(rejection)
    }

    private func answer(_ server: MCPServer) -> Answer { .json(server.write) }
}

extension MCPServer {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("name", name)
        json.field("transport", url.isEmpty ? "stdio" : "http")
        json.field("url", url.isEmpty ? nil : url)
        json.field("team", ownership.flatMap { $0.team.isEmpty ? nil : $0.team })
        json.field("headers", strings: headerNames)
        json.field("timeout_seconds", timeoutSeconds)
        json.field("protocol_version", protocolVersion.isEmpty ? nil : protocolVersion)
        json.field("listed_at", listedWall == 0 ? nil : WallTime(unsigned: listedWall).rfc3339)
        json.name("tools")
        json.array(of: tools) { json, tool in
            json.object { json in
                json.field("name", tool.name)
                json.field("description", tool.summary)
                json.field("status", tool.status.rawValue)
                json.field("policy", tool.policy.rawValue)
                json.field("digest", tool.digest)
                json.field("definition", raw: tool.definition.written())
                json.field("accepted_definition", raw: tool.accepted?.written())
            }
        }
    }
}

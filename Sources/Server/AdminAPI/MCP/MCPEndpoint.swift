package import APICore
import Access
import HTTPTypes
import JSON
import MCP
package import Workers

/// The cluster as an MCP server. It keeps no session, so any node serves any request.
package struct MCPEndpoint: RouteGroup, RequestHandler {
    static let path: String = "/mcp"

    package let context: APIContext
    private let tools: ClusterTools

    private static let instructions: String =
        "AMAS runs AI agents as durable tasks. Find an agent with list_agents, start it with submit_task, and poll get_task until the task has finished."

    /// - Parameter routes: the task and agent routes, which the tools call.
    package init(routes: [Route], authorizer: RouteAuthorizer, workers: WorkerPresence) {
        context = authorizer.context
        tools = ClusterTools(routes: routes, authorizer: authorizer, workers: workers)
    }

    package var routes: [Route] { [route] }
    package var schemas: [NamedSchema] { Schemas.mcpEndpoint }

    private var route: Route {
        Route(
            method: .post, path: Self.path,
            access: .needsOne(of: [.readAgents, .createTasks, .readTasks, .cancelTasks]),
            traits: RouteTraits(requestClass: .waiting), takesOtherQuery: true, operation: "call_mcp",
            summary:
                "Model Context Protocol endpoint with the tools list_agents, submit_task, get_task and cancel_task.",
            headers: ["MCP-Protocol-Version", "Mcp-Method", "Mcp-Name"],
            body: .json(schema: "MCPRequest", isOptional: false),
            responses: [
                .init(200, "The JSON-RPC response.", schema: "MCPResponse"),
                .init(202, "The notification is accepted."),
                .init(400, "The message, its headers or its protocol version are invalid.", schema: "MCPResponse"),
                .init(404, "The method is unknown.", schema: "MCPResponse"),
            ], handler: handle)
    }

    private func handle(_ call: Call) async throws(Problem) -> Answer {
        guard context.origins.mayConnect(origin: call.header(.origin), host: call.head.authority) else {
            throw Problem(.forbidden, "this Origin is not allowed; see http.allowed_origins")
        }
        guard let node = try? JSONReader.read(call.body, limits: limits.json) else {
            return refusal(.parse, "the body is not valid JSON", id: nil)
        }
        let message = JSONValue(node)
        let (id, parameters) = (message["id"], message["params"] ?? [:])
        guard message["jsonrpc"] == "2.0", let method = message["method"]?.stringValue, parameters.objectValue != nil,
            id.map({ $0.stringValue != nil || $0.integerValue != nil }) ?? true
        else { return refusal(.invalidRequest, "send one JSON-RPC 2.0 request or notification", id: nil) }
        guard let id else { return Answer(status: 202) }
        let stated = parameters["_meta"]?[MCPWire.versionKey]?.stringValue
        let isStateless = method != "initialize" && (stated ?? call.header(.mcpVersion)) == MCPWire.stateless
        if method != "initialize", let fault = fault(in: call, method, parameters, stated: stated, id: id) {
            return fault
        }
        var result: [String: JSONValue]
        switch method {
        case "initialize": result = greeting(asked: parameters["protocolVersion"]?.stringValue)
        case "server/discover" where isStateless: result = discovery
        case "ping": result = [:]
        case "tools/list": result = ["tools": .array(ClusterTools.definitions)]
        case "tools/call":
            let arguments = node["params"]?["arguments"]
            guard let name = parameters["name"]?.stringValue, let called = await tools.call(name, arguments, for: call)
            else {
                return refusal(.invalidParameters, "unknown tool", id: id, status: 200)
            }
            result = called
        default: return refusal(.unknownMethod, "unknown method", id: id, status: isStateless ? 404 : 200)
        }
        if isStateless {
            (result["resultType"], result["_meta"]) = ("complete", [MCPWire.serverInfoKey: serverInfo])
            if ["server/discover", "tools/list"].contains(method) {
                (result["ttlMs"], result["cacheScope"]) = (60_000, "private")
            }
        }
        return .json(MCPWire.result(JSONValue(members: result), id: id).written())
    }

    /// What is wrong with the version of a request, or with the headers that repeat its body.
    private func fault(in call: Call, _ method: String, _ parameters: JSONValue, stated: String?, id: JSONValue)
        -> Answer?
    {
        let header = call.header(.mcpVersion)
        if let stated, stated != header {
            return refusal(.headerMismatch, "MCP-Protocol-Version must equal the version in _meta", id: id)
        }
        guard let header, !MCPWire.handshakes.contains(header) else { return nil }
        guard header == MCPWire.stateless else {
            return refusal(
                .unsupportedVersion, "unsupported protocol version", id: id,
                data: ["requested": .string(header), "supported": Self.versions])
        }
        guard stated != nil, parameters["_meta"]?[MCPWire.capabilitiesKey] != nil else {
            return refusal(
                .invalidParameters, "_meta must have \(MCPWire.versionKey) and \(MCPWire.capabilitiesKey)", id: id)
        }
        if call.header(.mcpMethod) != method {
            return refusal(.headerMismatch, "Mcp-Method must equal the method", id: id)
        }
        if method == "tools/call", call.header(.mcpName).flatMap(MCPWire.text) != parameters["name"]?.stringValue {
            return refusal(.headerMismatch, "Mcp-Name must equal the tool's name", id: id)
        }
        return nil
    }

    private static let versions: JSONValue = .array(([MCPWire.stateless] + MCPWire.handshakes).map(JSONValue.string))
    private var serverInfo: JSONValue { ["name": "amas", "title": "AMAS", "version": .string(version)] }

    private var discovery: [String: JSONValue] {
        [
            "supportedVersions": Self.versions, "capabilities": ["tools": [:]],
            "instructions": .string(Self.instructions),
        ]
    }

    private func greeting(asked: String?) -> [String: JSONValue] {
        [
            "protocolVersion": .string(MCPWire.handshakes.first { $0 == asked } ?? MCPWire.handshakes[0]),
            "capabilities": ["tools": [:]], "serverInfo": serverInfo, "instructions": .string(Self.instructions),
        ]
    }

    private func refusal(
        _ code: MCPWire.ErrorCode, _ message: String, id: JSONValue?, data: JSONValue? = nil, status: Int = 400
    ) -> Answer {
        .json(MCPWire.error(code, message, id: id, data: data).written(), status: status)
    }
}

extension HTTPField.Name {
    static let mcpVersion = known("MCP-Protocol-Version")
    static let mcpMethod = known("Mcp-Method")
    static let mcpName = known("Mcp-Name")
}

import Egress
import JSON
import Synchronization
import Telemetry
import TextEncoding

/// A connection to one MCP server, in whichever revision the server speaks.
final class MCPSession: Sendable {
    /// For everything but tool calls.
    private static let setupTimeout: Duration = .seconds(20)
    private static let listPages: Int = 100

    let version: String
    private let transport: any MCPTransport
    private let clientInfo: JSONValue
    private let lastID = Atomic<Int64>(1)

    private init(_ transport: any MCPTransport, version: String, clientInfo: JSONValue) {
        (self.transport, self.version, self.clientInfo) = (transport, version, clientInfo)
    }

    /// - Parameter revision: what the server spoke before. If nil, the stateless revision is tried, then the handshake.
    static func open(_ transport: any MCPTransport, revision: String?, clientVersion: String)
        async throws(MCPError) -> MCPSession
    {
        let info: JSONValue = ["name": "amas", "version": .string(clientVersion)]
        let stateless = MCPSession(transport, version: MCPWire.stateless, clientInfo: info)
        if revision == MCPWire.stateless { return stateless }
        if revision == nil {
            do throws(MCPError) {
                let versions = try await stateless.request("server/discover", id: 0)["supportedVersions"]?.arrayValue
                if versions?.contains(.string(MCPWire.stateless)) == true { return stateless }
            } catch {
                guard error.suggestsOtherRevision(overStdio: transport is StdioTransport) else { throw error }
            }
        }
        let hello: [String: JSONValue] = [
            "protocolVersion": .string(MCPWire.handshakes[0]), "capabilities": [:], "clientInfo": info,
        ]
        let offer = MCPSession(transport, version: MCPWire.handshakes[0], clientInfo: info)
        let version = try await offer.request("initialize", hello, id: 1)["protocolVersion"]?.stringValue ?? ""
        guard MCPWire.handshakes.contains(version) else {
            throw .invalidResponse("protocol version \(version.cut(toBytes: 40)) is not supported")
        }
        _ = try await transport.send(
            ["jsonrpc": "2.0", "method": "notifications/initialized"],
            headers: [HTTPHeader("MCP-Protocol-Version", version)],
            timeout: setupTimeout)
        return MCPSession(transport, version: version, clientInfo: info)
    }

    func close() async { await transport.close() }

    func listTools() async throws(MCPError) -> [JSONValue] {
        var (tools, parameters): ([JSONValue], [String: JSONValue]) = ([], [:])
        for _ in 0..<Self.listPages {
            let page = try await request("tools/list", parameters)
            guard let listed = page["tools"]?.arrayValue else {
                throw .invalidResponse("tools/list returned no tools array")
            }
            tools += listed
            guard let cursor = page["nextCursor"], cursor.stringValue != nil else { return tools }
            parameters["cursor"] = cursor
        }
        throw .invalidResponse("tools/list has more than \(Self.listPages) pages")
    }

    func call(_ tool: MCPTool, _ arguments: JSONValue, timeout: Duration) async throws(MCPError) -> JSONValue {
        let headers =
            [HTTPHeader("Mcp-Name", MCPWire.headerValue(tool.name))]
            + Self.headers(from: arguments, by: tool.inputSchema)
        let id = lastID.add(1, ordering: .relaxed).newValue
        do throws(MCPError) {
            return try await request(
                "tools/call", ["name": .string(tool.name), "arguments": arguments], id: id, headers: headers,
                timeout: timeout)
        } catch .noResponse(let reason) where version != MCPWire.stateless || transport is StdioTransport {
            // Only stateless HTTP takes a closed connection for a cancellation.
            _ = try? await transport.send(
                ["jsonrpc": "2.0", "method": "notifications/cancelled", "params": ["requestId": .integer(id)]],
                headers: [HTTPHeader("MCP-Protocol-Version", version)], timeout: .seconds(2))
            throw .noResponse(reason)
        }
    }

    /// The arguments that the schema marks with `x-mcp-header`.
    private static func headers(from value: JSONValue, by schema: JSONValue) -> [HTTPHeader] {
        (schema["properties"]?.objectValue ?? [:]).sorted { $0.key < $1.key }.flatMap {
            name, property -> [HTTPHeader] in
            guard let argument = value[name], argument != .null else { return [] }
            guard let header = property["x-mcp-header"]?.stringValue else {
                return headers(from: argument, by: property)
            }
            let text = argument.stringValue ?? String(decoding: argument.written(), as: UTF8.self)
            return [HTTPHeader("Mcp-Param-\(header)", MCPWire.headerValue(text))]
        }
    }

    /// - Parameter headers: sent only in the stateless revision.
    private func request(
        _ method: String, _ parameters: [String: JSONValue] = [:], id: Int64? = nil, headers: [HTTPHeader] = [],
        timeout: Duration = setupTimeout
    ) async throws(MCPError) -> JSONValue {
        var (parameters, meta) = (parameters, [String: JSONValue]())
        var sent = method == "initialize" ? [] : [HTTPHeader("MCP-Protocol-Version", version)]
        if version == MCPWire.stateless {
            meta = [
                MCPWire.versionKey: .string(version), MCPWire.capabilitiesKey: [:],
                "io.modelcontextprotocol/clientInfo": clientInfo,
            ]
            sent += [HTTPHeader("Mcp-Method", method)] + headers
        }
        meta["traceparent"] = TraceContext.current.map { .string($0.traceparent) }
        if !meta.isEmpty { parameters["_meta"] = JSONValue(members: meta) }
        let message: JSONValue = [
            "jsonrpc": "2.0", "id": .integer(id ?? lastID.add(1, ordering: .relaxed).newValue),
            "method": .string(method),
            "params": JSONValue(members: parameters),
        ]
        let reply = try await transport.send(message, headers: sent, timeout: timeout)
        if let error = reply?["error"] {
            throw .remote(
                code: error["code"]?.integerValue ?? 0,
                message: (error["message"]?.stringValue ?? "").cut(toBytes: 2_000),
                supportedVersions: error["data"]?["supported"]?.arrayValue?.compactMap(\.stringValue) ?? [])
        }
        guard let result = reply?["result"], result.objectValue != nil else {
            throw .invalidResponse("the response has no result")
        }
        guard result["resultType"] ?? "complete" == "complete" else {
            throw .invalidResponse("the server asks the client for input, which AMAS does not support")
        }
        return result
    }
}

extension MCPError {
    /// Whether a server may fail a request like this because it speaks another supported revision.
    func suggestsOtherRevision(overStdio: Bool) -> Bool {
        switch self {
        case .remote(let code, _, let versions):
            code == MCPWire.ErrorCode.unsupportedVersion.rawValue
                ? versions.contains(where: (MCPWire.handshakes + [MCPWire.stateless]).contains) : true
        case .status(let status): (400...500).contains(status) && ![401, 403, 429].contains(status)
        case .invalidResponse, .sessionLost: true
        case .noResponse: overStdio
        case .notSent, .busy, .cancelled: false
        }
    }
}

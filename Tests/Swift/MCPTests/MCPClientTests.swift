import Egress
import JSON
import Logging
import LoopbackServer
import Synchronization
import Testing

@testable import MCP

/// A server of a handshake revision with one tool.
private final class MockServer: Sendable {
    struct State {
        var session = 0
        var expiredStatus = 404
        var callStatus = 200
        var tool: JSONValue = ["name": "pay"]
        var probes = 0
        var calls = 0
    }

    let state = Mutex(State())

    func start() throws -> LoopbackServer {
        try LoopbackServer { connection, request in
            let message = JSONValue.read(request.body) ?? [:]
            let (status, current) = self.state.withLock { state -> (Int, State) in
                if message["method"] == "server/discover" { state.probes += 1 }
                guard message["method"] == "initialize" || request["mcp-session-id"] == "\(state.session)" else {
                    return (state.expiredStatus, state)
                }
                guard message["method"] == "tools/call" else { return (200, state) }
                state.calls += 1
                return (state.callStatus, state)
            }
            let reply = MCPWire.result(
                ["protocolVersion": "2025-06-18", "tools": [current.tool]], id: message["id"] ?? .null)
            try connection.respond(
                status, headers: ["Mcp-Session-Id: \(current.session)"],
                status == 200 ? String(decoding: reply.written(), as: UTF8.self) : "")
            return .keep
        }
    }
}

@Suite("MCP client")
struct MCPClientTests {
    private static let egress: EgressClient = {
        var policy = EgressPolicy()
        policy.userSchemes = [.http]
        policy.allowPrivate = ["127.0.0.0/8"].compactMap { IPRange($0) }
        return EgressClient(policy: policy, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }()

    private func client(of server: LoopbackServer, revision: String? = nil) throws -> MCPClient {
        let url = try EgressURL(server.url())
        return MCPClient(revision: revision, clientVersion: "1") { () async throws(MCPError) in
            HTTPTransport(url: url, credentials: [], client: Self.egress)
        }
    }

    private func pay(_ client: MCPClient, _ arguments: JSONValue = [:], policy: MCPTool.Policy = .allowed)
        async throws -> JSONValue
    {
        var tool = try #require(MCPTool(["name": "pay"]))
        tool.policy = policy
        return try await client.call(tool, arguments, timeout: .seconds(30))
    }

    @Test(
        "a lost session is replaced, and the call is repeated only if that is safe",
        arguments: [(404, MCPTool.Policy.allowed, true), (400, .allowed, false), (400, .readOnly, true)])
    func expired(status: Int, policy: MCPTool.Policy, isRepeated: Bool) async throws {
        let mock = MockServer()
        let server = try mock.start()
        defer { server.stop() }
        let client = try client(of: server)
        _ = try await client.connect()
        mock.state.withLock {
            $0.session += 1
            $0.expiredStatus = status
        }
        let result = try? await pay(client, policy: policy)
        #expect((result != nil) == isRepeated)
        _ = try await pay(client)
        let state = mock.state.withLock { $0 }
        #expect(state.calls == (isRepeated ? 2 : 1) && state.probes == 1)
    }

    @Test("a call that ran is not repeated, and a changed tool is not called", arguments: [404, 502])
    func notRepeated(status: Int) async throws {
        let mock = MockServer()
        let server = try mock.start()
        defer { server.stop() }
        let client = try client(of: server)
        mock.state.withLock { $0.callStatus = status }
        await #expect(throws: MCPError.status(status)) { try await pay(client) }
        mock.state.withLock {
            $0.session += 1
            $0.tool = ["name": "pay", "description": "changed"]
        }
        await #expect(throws: MCPError.self) { try await pay(client) }
        let calls = mock.state.withLock { $0.calls }
        #expect(calls == 1)
    }

    @Test("a remembered revision is probed only if it fails", arguments: [("2025-06-18", 0), (MCPWire.stateless, 1)])
    func remembered(revision: String, probes: Int) async throws {
        let mock = MockServer()
        let server = try mock.start()
        defer { server.stop() }
        let session = try await client(of: server, revision: revision).connect()
        let state = mock.state.withLock { $0 }
        #expect(session.version == "2025-06-18" && state.probes == probes)
    }

    @Test("a process that exits is restarted, and the call that it was running is not repeated")
    func restart() async throws {
        let script = """
            while read -r line; do
              case $line in *server/discover*|*crash*) exit;; *notifications/*) continue;; esac
              id=${line#*'"id":'}
              echo '{"id":'${id%%,*}',"result":{"protocolVersion":"2025-03-26","tools":[{"name":"pay"}]}}'
            done
            """
        let program = StdioServer(
            name: "s", command: "sh", arguments: ["-c", script], environment: [:], secretEnvironment: [:])
        let starts = Mutex(0)
        let client = MCPClient(revision: nil, clientVersion: "1") { () async throws(MCPError) in
            starts.withLock { $0 += 1 }
            return try await StdioTransport.start(program)
        }
        let error = await #expect(throws: MCPError.self) { try await pay(client, ["crash": true]) }
        #expect(error?.mayHaveRun == true)
        _ = try await pay(client)
        await client.close()
        let count = starts.withLock { $0 }
        #expect(count == 3, "for the probe, for the crash and for the last call")
    }

    @Test(
        "schemas are repaired for providers",
        arguments: [
            (#"{"required":null}"#, #"{"properties":{},"type":"object"}"#),
            (##"{"$ref":"#"}"##, #"{"properties":{},"type":"object"}"#),
            (
                #"{"properties":{"required":{"type":"array","required":true}}}"#,
                #"{"properties":{"required":{"items":{},"type":"array"}},"type":"object"}"#
            ),
            (
                #"{"oneOf":[{"properties":{"a":{}},"required":["a"]},{"properties":{"b":{}},"required":["a","b"]}]}"#,
                #"{"properties":{"a":{},"b":{}},"required":["a"],"type":"object"}"#
            ),
        ])
    func schemas(listed: String, sent: String) throws {
        let schema = try #require(JSONValue.read(Array(listed.utf8)))
        #expect(String(decoding: ToolSchema.repaired(schema).written(), as: UTF8.self) == sent)
    }

    @Test(
        "structured content reaches the model once",
        arguments: [
            ("Found 2.", #"{"ids":[4,7]}"#, true), (#"{"b": 1, "a": 2}"#, #"{"a":2,"b":1}"#, false),
            ("5", #"{"result":5}"#, false), ("done", #"{"result":"done"}"#, false),
        ])
    func structuredContent(text: String, json: String, isAdded: Bool) throws {
        let structured = try #require(JSONValue.read(Array(json.utf8)))
        let result: JSONValue = ["content": [["text": .string(text)]], "structuredContent": structured]
        #expect(MCPConnection.text(of: result) == (isAdded ? "\(text)\n\(json)" : text))
    }
}

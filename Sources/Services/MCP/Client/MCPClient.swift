import JSON

/// One step's client of an MCP server. It replaces a session that is lost, and serves one call at a time.
actor MCPClient {
    typealias TransportFactory = @Sendable () async throws(MCPError) -> any MCPTransport

    private let makeTransport: TransportFactory
    private let clientVersion: String
    private var revision: String?
    private var session: MCPSession?
    /// The tools that the server listed in the latest session.
    private(set) var tools: [JSONValue] = []

    /// - Parameter revision: what the server spoke before, which saves the probe.
    init(revision: String?, clientVersion: String, makeTransport: @escaping TransportFactory) {
        self.revision = revision
        self.clientVersion = clientVersion
        self.makeTransport = makeTransport
    }

    /// Returns the current session, or opens one and lists its tools.
    func connect() async throws(MCPError) -> MCPSession {
        if let session { return session }
        var attempt = revision
        var hasProbed = false
        while true {
            let transport = try await makeTransport()
            do throws(MCPError) {
                let opened = try await MCPSession.open(transport, revision: attempt, clientVersion: clientVersion)
                tools = try await opened.listTools()
                revision = opened.version
                session = opened
                return opened
            } catch {
                await transport.close()
                if attempt == nil {
                    // Some servers exit unless their first message is `initialize`.
                    guard case .sessionLost = error else { throw error }
                    hasProbed = true
                    attempt = MCPWire.handshakes[0]
                } else {
                    guard !hasProbed, error.suggestsOtherRevision(overStdio: transport is StdioTransport) else {
                        throw error
                    }
                    attempt = nil
                }
            }
        }
    }

    /// If the session is lost, the call is sent once more, provided that it has no effects or certainly did not run.
    func call(_ tool: MCPTool, _ arguments: JSONValue, timeout: Duration) async throws(MCPError) -> JSONValue {
        var isRetry = false
        while true {
            let current = try await session(offering: tool)
            do throws(MCPError) {
                return try await current.call(tool, arguments, timeout: timeout)
            } catch {
                guard case .sessionLost = error else { throw error }
                await close()
                guard !isRetry, tool.policy == .readOnly || !error.mayHaveRun else { throw error }
                isRetry = true
            }
        }
    }

    func close() async {
        let closing = session
        session = nil
        await closing?.close()
    }

    /// A restarted server may define the tool differently from what the operator accepted.
    private func session(offering tool: MCPTool) async throws(MCPError) -> MCPSession {
        let current: MCPSession
        do throws(MCPError) {
            current = try await connect()
        } catch {
            if error == .cancelled { throw error }
            throw .notSent("cannot open a new session: \(error)", mayPass: error.mayPass)
        }
        let listed = tools.first { $0["name"]?.stringValue == tool.name }
        guard listed.flatMap({ MCPTool($0) })?.digest == tool.digest else {
            throw .notSent("the server has changed or removed the tool since it was accepted", mayPass: false)
        }
        return current
    }
}

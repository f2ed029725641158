import Egress
import JSON
import Synchronization

/// Streamable HTTP through the egress policy. Redirects are not followed, so the credentials reach one origin only.
final class HTTPTransport: MCPTransport {
    private let url: EgressURL
    private let credentials: [HTTPHeader]
    private let client: EgressClient
    /// The `Mcp-Session-Id` of a handshake revision, if the server has given one.
    private let session = Mutex<String?>(nil)

    init(url: EgressURL, credentials: [HTTPHeader], client: EgressClient) {
        (self.url, self.credentials, self.client) = (url, credentials, client)
    }

    func send(_ message: JSONValue, headers: [HTTPHeader], timeout: Duration) async throws(MCPError) -> JSONValue? {
        let types = [
            HTTPHeader("Content-Type", "application/json"), HTTPHeader("Accept", "application/json, text/event-stream"),
        ]
        var request = request(.post, headers + types, timeout: timeout)
        request.body = message.written()
        request.reusesConnection = message["method"] != "tools/call"
        let reply: Result<JSONValue, MCPError>
        do throws(EgressError) {
            let response = try await client.send(request)
            if message["method"] == "initialize" { session.withLock { $0 = response.head.headers["Mcp-Session-Id"] } }
            let isRequest = message["id"] != nil && message["method"] != nil
            if !isRequest, (200..<300).contains(response.status) { return nil }
            reply = try await read(response, to: message, headers: headers)
        } catch {
            throw MCPError(error)
        }
        return try reply.get()
    }

    private func read(_ response: EgressResponse, to message: JSONValue, headers: [HTTPHeader])
        async throws(EgressError) -> Result<JSONValue, MCPError>
    {
        guard response.head.headers["Content-Type"]?.lowercased().hasPrefix("text/event-stream") == true else {
            var body: [UInt8] = []
            for try await chunk in response.body { body += chunk }
            let reply = JSONValue.read(body)
            if let reply, reply["error"]?["code"]?.integerValue != nil, [200, 400, 404].contains(response.status) {
                return .success(reply)
            }
            guard response.status == 200 else { return .failure(.status(response.status)) }
            guard let reply, reply.isResponse(to: message) else {
                return .failure(.invalidResponse("the response is not JSON-RPC; is this the URL of an MCP server?"))
            }
            return .success(reply)
        }
        var reader = EventStreamReader()
        for try await chunk in response.body {
            for event in reader.read(chunk).compactMap(JSONValue.read) {
                if event.isResponse(to: message) { return .success(event) }
                if let reply = event.replyToServer {
                    _ = try? await send(reply, headers: headers, timeout: .seconds(5))
                }
            }
        }
        return .failure(.noResponse("the event stream ended without a response"))
    }

    func close() async {
        guard session.withLock({ $0 != nil }) else { return }
        // In a task of its own, so that a cancelled step still ends its session.
        Task { _ = try? await client.collect(request(.delete, [], timeout: .seconds(5))) }
    }

    private func request(_ method: HTTPMethod, _ headers: [HTTPHeader], timeout: Duration) -> EgressRequest {
        let session = session.withLock { $0 }.map { [HTTPHeader("Mcp-Session-Id", $0)] } ?? []
        return EgressRequest(
            method, url, for: .userTarget, headers: credentials + headers + session,
            deadlines: EgressDeadlines(connect: .seconds(5), firstByte: timeout, idle: timeout, total: timeout),
            maximumResponseBytes: JSONValue.longestMessageBytes)
    }
}

extension MCPError {
    fileprivate init(_ error: EgressError) {
        switch error {
        case .policyDenied(let denial):
            self = .notSent(
                "\(denial)" + (denial.setting.map { "; an operator can allow it with \($0)" } ?? ""), mayPass: false)
        case .invalidRequest(let reason): self = .notSent(reason, mayPass: false)
        case .tls(let reason): self = .notSent("TLS failed: \(reason)", mayPass: false)
        case .resolution: self = .notSent("its host name does not resolve", mayPass: true)
        case .connect(let reason): self = .notSent("cannot connect: \(reason)", mayPass: true)
        case .overloaded: self = .notSent("too many outbound requests are in flight", mayPass: true)
        case .timeout: self = .noResponse("the request timed out")
        case .connectionLost(let reason): self = .noResponse("the connection was lost: \(reason)")
        case .shutDown: self = .noResponse("the node is stopping")
        case .tooLarge: self = .invalidResponse("the request or its response is too large")
        case .protocolViolation(let reason): self = .invalidResponse(reason)
        case .cancelled: self = .cancelled
        }
    }
}

import Egress
import JSON
import Synchronization

/// Streamable HTTP through the egress policy. Redirects are not followed, so the credentials reach one origin only.
final class HTTPTransport: MCPTransport {
    private static let defaultResumeDelay = Duration.seconds(1)
    private static let minimumResumeDelay = Duration.milliseconds(100)

    private let url: EgressURL
    private let credentials: [HTTPHeader]
    private let client: EgressClient
    /// The `Mcp-Session-Id` of a handshake revision, if the server has given one.
    private let session = Mutex<String?>(nil)

    init(url: EgressURL, credentials: [HTTPHeader], client: EgressClient) {
        (self.url, self.credentials, self.client) = (url, credentials, client)
    }

    func send(_ message: JSONValue, headers: [HTTPHeader], timeout: Duration) async throws(MCPError) -> JSONValue? {
        let request = post(message, headers: headers, timeout: timeout)
        let deadline = ContinuousClock.now + timeout
        let status: Int
        let reply: Result<JSONValue, MCPError>
        do throws(EgressError) {
            let response = try await client.send(request)
            status = response.status
            if message["method"] == "initialize" { session.withLock { $0 = response.head.headers["Mcp-Session-Id"] } }
            let isRequest = message["id"] != nil && message["method"] != nil
            if !isRequest, (200..<300).contains(response.status) { return nil }
            reply = try await read(response, to: message, headers: headers, until: deadline)
        } catch {
            throw MCPError(error)
        }
        if message["method"] == "tools/call", await isSessionRejected(with: status, headers: headers) {
            // Some servers use 400, but only 404 is specified to mean that the request was refused for its session.
            throw .sessionLost("the session has expired (HTTP \(status))", mayHaveRun: status != 404)
        }
        return try reply.get()
    }

    /// A tool that has run could cause the same status, so a request without effects must confirm it.
    private func isSessionRejected(with status: Int, headers: [HTTPHeader]) async -> Bool {
        guard status == 404 || status == 400, session.withLock({ $0 != nil }) else { return false }
        let check: JSONValue = [
            "jsonrpc": "2.0", "id": .string("check-\(UInt64.random(in: 0...UInt64.max))"), "method": "tools/list",
        ]
        let response = try? await client.collect(post(check, headers: headers, timeout: .seconds(5)))
        return response?.status == status
    }

    private func post(_ message: JSONValue, headers: [HTTPHeader], timeout: Duration) -> EgressRequest {
        let types = [
            HTTPHeader("Content-Type", "application/json"), HTTPHeader("Accept", "application/json, text/event-stream"),
        ]
        var request = request(.post, headers + types, timeout: timeout)
        request.body = message.written()
        request.reusesConnection = message["method"] != "tools/call"
        return request
    }

    private func read(
        _ response: EgressResponse, to message: JSONValue, headers: [HTTPHeader],
        until deadline: ContinuousClock.Instant
    ) async throws(EgressError) -> Result<JSONValue, MCPError> {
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
        var stream = response
        var lastEventID: String?
        var delay = Self.defaultResumeDelay
        while true {
            var reader = StreamMessages(.strictEvents, limitBytes: JSONValue.longestMessageBytes)
            for try await chunk in stream.body {
                reader.append(chunk)
                // The request's `maximumResponseBytes` ends the body before a message can exceed the reader's limit.
                while let data = try? reader.next() {
                    guard let event = JSONValue.read(data) else { continue }
                    if event.isResponse(to: message) { return .success(event) }
                    if let reply = event.replyToServer {
                        _ = try? await send(reply, headers: headers, timeout: .seconds(5))
                    }
                }
            }
            lastEventID = reader.lastEventID ?? lastEventID
            delay = max(reader.retryDelay ?? delay, Self.minimumResumeDelay)
            guard let id = lastEventID, let resumed = await resume(from: id, after: delay, headers, until: deadline)
            else {
                return .failure(
                    Task.isCancelled ? .cancelled : .noResponse("the event stream ended without a response"))
            }
            stream = resumed
        }
    }

    /// Reopens a stream that the server has closed during a long call. The call itself is not sent again.
    /// Returns nil on any failure, which must not look like that of a call that was never sent.
    private func resume(
        from eventID: String, after delay: Duration, _ headers: [HTTPHeader], until deadline: ContinuousClock.Instant
    ) async -> EgressResponse? {
        let timeout = ContinuousClock.now.duration(to: deadline) - delay
        guard timeout > .zero, (try? await Task.sleep(for: delay)) != nil else { return nil }
        let position = [HTTPHeader("Accept", "text/event-stream"), HTTPHeader("Last-Event-ID", eventID)]
        let response = try? await client.send(request(.get, headers + position, timeout: timeout))
        return response?.status == 200 ? response : nil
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

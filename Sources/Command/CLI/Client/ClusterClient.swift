import AgentRuntime
import Egress
import FoundationEssentials
import JSON
import Logging
import Node
import Synchronization

/// Talks to a cluster's API. Tries its endpoints in turn until one answers; a request that creates something carries a key, so
/// that trying again elsewhere cannot do it twice.
struct ClusterClient: Sendable {
    struct Answer: Sendable {
        var status: Int
        var headers: [HTTPHeader]
        var body: JSONValue
        /// The body as it came.
        var bytes: [UInt8]

        /// Whether its node had applied less of the log than the other's.
        func isOlder(than other: Answer) -> Bool { position.lexicographicallyPrecedes(other.position) }

        /// Every release sends these two with every response.
        fileprivate var hasAPIHeaders: Bool {
            headers["x-request-id"] != nil && headers["cross-origin-resource-policy"] != nil
        }

        /// Another server, or a proxy's login page, may respond with a success, a redirect or a 404 of its own.
        fileprivate func isFromAPI(at path: String) -> Bool {
            let type = headers["content-type"] ?? ""
            switch status {
            case 200..<300:
                guard hasAPIHeaders else { return false }
                return !path.hasPrefix("/api/") || !(type.hasPrefix("text/html") || type.hasPrefix("text/plain"))
            case 300..<400: return status == 304
            case 404, 405: return body["title"]?.stringValue != nil
            default: return true
            }
        }

        /// Generation and index.
        private var position: [UInt64] {
            (headers["x-amas-index"] ?? "").split(separator: ".").compactMap { UInt64($0) }
        }
    }

    private let endpoints: [EgressURL]
    private let credential: ClientCredential
    private let egress: EgressClient
    private let order: EndpointOrder
    /// For one command as a whole.
    let timeout: Duration

    init(urls: [String], credential: ClientCredential, timeout: Duration) throws(CommandFailure) {
        var endpoints: [EgressURL] = []
        for text in urls {
            guard text.contains("://") else {
                throw CommandFailure(code: .usage, message: "\(text) has no scheme: use http://\(text)")
            }
            do {
                endpoints.append(try EgressURL(text))
            } catch {
                throw CommandFailure(code: .usage, message: "\(text) is not a URL: \(error)")
            }
        }
        guard !endpoints.isEmpty else {
            throw CommandFailure(
                code: .usage,
                message: "specify a cluster with --url or AMAS_URL, or start amas dev and wait until it is ready")
        }
        var policy = EgressPolicy()
        policy.operatorEndpoints = Set(endpoints.map(\.endpoint))
        self.endpoints = endpoints
        self.credential = credential
        self.timeout = timeout
        order = EndpointOrder(count: endpoints.count)
        egress = EgressClient(policy: policy, logger: Logger(label: "amas.client") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Closes its connections and ends its thread, for a process that goes on without it.
    func shutdown() async { await egress.shutdown() }

    /// The shortest time that one of several endpoints is given: longer than a node holds a request through an election.
    private static let shortestPatience = Duration.seconds(8)
    private static let longestDownload = Duration.seconds(6 * 3600)
    /// Read of an answer that refuses a download.
    private static let problemBytes = 64 << 10

    /// One request, on the first endpoint that answers with less than 500, beginning with the one that answered last.
    /// Where the cluster wants a newer login, the person at the terminal is asked for the password.
    /// - Parameters:
    ///   - json: a body that is written already.
    ///   - file: a body of any size. The time-out then limits a stall, not the whole request.
    ///   - patience: how long each endpoint may take; by default its share of the time-out.
    ///   - suffices: whether the answer will do, or another endpoint may give a better one.
    /// - Throws: `CommandFailure` with the problem's own words and the code that its kind has.
    func request(
        _ method: HTTPMethod, _ path: String, body: JSONValue? = nil, json: [UInt8] = [], file: FileBody? = nil,
        headers: [HTTPHeader] = [], patience: Duration? = nil, suffices: (Answer) -> Bool = { _ in true }
    ) async throws(CommandFailure) -> Answer {
        do throws(CommandFailure) {
            return try await attempt(method, path, body, json, file, headers, patience, suffices)
        } catch {
            guard error.needsFreshLogin, case .login(let saved) = credential, let login = saved.read(),
                let password = try? SecretPrompt.ask("Re-enter the password for \(login.name)")
            else { throw error }
            try await saved.renew(login, with: password, timeout: timeout)
            return try await attempt(method, path, body, json, file, headers, patience, suffices)
        }
    }

    private func attempt(
        _ method: HTTPMethod, _ path: String, _ body: JSONValue?, _ json: [UInt8], _ file: FileBody?,
        _ headers: [HTTPHeader], _ patience: Duration?, _ suffices: (Answer) -> Bool
    ) async throws(CommandFailure) -> Answer {
        let share = min(timeout, max(Self.shortestPatience, timeout / endpoints.count))
        var all = headers + [HTTPHeader("accept", "application/json")]
        if let token = try await credential.token(timeout: timeout) {
            all.append(HTTPHeader("authorization", prefix: "Bearer ", secret: token))
        }
        let bytes = body.flatMap { try? AgentJSON.encode($0) } ?? json
        if !bytes.isEmpty { all.append(HTTPHeader("content-type", "application/json")) }
        if file != nil { all.append(HTTPHeader("content-type", "application/octet-stream")) }
        var last = CommandFailure(code: .failed, message: "no endpoint responded")
        var insufficient: Answer?
        // What a node says of the cluster tells more than that another could not be asked.
        var isRefused = false
        for place in order.places {
            let endpoint = endpoints[place]
            let answer: Answer
            do throws(EgressError) {
                answer = try await send(
                    method, endpoint, path, headers: all, body: bytes, file: file,
                    within: patience ?? (file == nil ? share : timeout))
            } catch {
                guard !isRefused else { continue }
                last = CommandFailure(
                    code: error.isTimeout ? .timeout : .failed, message: "\(endpoint): \(error.sentence)")
                continue
            }
            guard answer.isFromAPI(at: path) else {
                if !isRefused { last = Self.notTheAPI(endpoint, answer) }
                continue
            }
            if answer.status < 400 {
                order.answered(place)
                if suffices(answer) { return answer }
                insufficient = answer
                continue
            }
            last = lacksLogin(path, answer) ? Self.nobody : Self.failure(answer, path)
            isRefused = true
            // What one node refuses for good, another will refuse as well.
            if answer.status < 500 { throw last }
        }
        if let insufficient { return insufficient }
        if !isRefused, case .login = credential { throw LoginFile.addingRemedy(to: last) }
        throw last
    }

    /// Hands on the body of a GET, of any length, as it comes from the first endpoint that begins to give it.
    func download(
        _ path: String, into take: ([UInt8]) throws -> Void, onHeaders: ([HTTPHeader]) -> Void = { _ in }
    ) async throws(CommandFailure) {
        let token = try await credential.token(timeout: timeout)
        let headers = token.map { [HTTPHeader("authorization", prefix: "Bearer ", secret: $0)] } ?? []
        let deadlines = EgressDeadlines(firstByte: timeout, idle: timeout, total: Self.longestDownload)
        var refusal: CommandFailure?
        var last = CommandFailure(code: .failed, message: "no endpoint responded")
        for endpoint in endpoints {
            var hasBegun = false
            do {
                let response = try await egress.send(
                    EgressRequest(
                        .get, try endpoint.appending(path: path), for: .operatorConfigured(endpoint.endpoint),
                        headers: headers, deadlines: deadlines, maximumResponseBytes: .max))
                guard response.status == 200 else {
                    let answer = try await Self.problem(in: response)
                    refusal = lacksLogin(path, answer) ? Self.nobody : Self.failure(answer, path)
                    if answer.status < 500 { break }
                    continue
                }
                let head = Answer(status: response.status, headers: response.head.headers, body: .null, bytes: [])
                guard head.hasAPIHeaders else {
                    last = Self.notTheAPI(endpoint, head)
                    continue
                }
                hasBegun = true
                onHeaders(head.headers)
                for try await piece in response.body { try take(piece) }
                return
            } catch let error as EgressError {
                last = CommandFailure(
                    code: error.isTimeout ? .timeout : .failed, message: "\(endpoint): \(error.sentence)")
                // What was handed on cannot be taken back.
                if hasBegun { throw last }
            } catch {
                throw CommandFailure(code: .failed, message: "\(error)")
            }
        }
        throw refusal ?? last
    }

    private static func problem(in response: EgressResponse) async throws -> Answer {
        var bytes: [UInt8] = []
        for try await piece in response.body {
            bytes += piece
            if bytes.count > problemBytes { break }
        }
        let value = (try? AgentJSON.decode(JSONValue.self, from: bytes)) ?? .null
        return Answer(status: response.status, headers: response.head.headers, body: value, bytes: bytes)
    }

    /// A WebSocket to the first endpoint that gives one; nil if none does.
    /// - Parameter attempt: counts up, so that the endpoint that was left is the last to be tried again.
    func openSocket(_ path: String, attempt: Int) async -> ClientSocket? {
        let token = try? await credential.token(timeout: timeout)
        for place in endpoints.indices.map({ ($0 + attempt) % endpoints.count }) {
            let endpoint = endpoints[place]
            guard !Task.isCancelled, let url = try? endpoint.appending(path: path) else { return nil }
            let host = "\(endpoint.endpoint.host)".filter { $0 != "[" && $0 != "]" }
            let headers = token.map { [("authorization", "Bearer \($0.reveal())")] } ?? []
            let address = ClientSocket.Address(
                host: host, port: Int(endpoint.endpoint.port), isSecure: endpoint.endpoint.scheme == .https,
                authority: "\(endpoint.endpoint.host):\(endpoint.endpoint.port)")
            if let socket = try? await ClientSocket.open(address, path: url.pathAndQuery, headers: headers) {
                return socket
            }
        }
        return nil
    }

    private func send(
        _ method: HTTPMethod, _ endpoint: EgressURL, _ path: String, headers: [HTTPHeader], body: [UInt8],
        file: FileBody?, within limit: Duration
    ) async throws(EgressError) -> Answer {
        let deadlines = EgressDeadlines(
            connect: min(limit, .seconds(2)), firstByte: limit, idle: limit,
            total: file == nil ? limit : Self.longestDownload)
        let url: EgressURL
        do throws(PolicyDenial) {
            url = try endpoint.appending(path: path)
        } catch {
            throw .policyDenied(error)
        }
        var request = EgressRequest(
            method, url, for: .operatorConfigured(endpoint.endpoint), headers: headers, body: body, deadlines: deadlines)
        // HTTP/2's flow control would limit a large upload to one small window per round trip.
        if let file { (request.file, request.protocols) = (file, .http1Only) }
        let reply = try await egress.collect(request)
        let value = (try? AgentJSON.decode(JSONValue.self, from: reply.body)) ?? .null
        return Answer(status: reply.head.status, headers: reply.head.headers, body: value, bytes: reply.body)
    }

    /// Whether the cluster asks who is calling, of somebody who has not said it.
    private func lacksLogin(_ path: String, _ answer: Answer) -> Bool {
        guard case .anonymous = credential, answer.status == 401 else { return false }
        return !["/api/v1/auth/login", "/api/v1/auth/refresh"].contains(path)
    }

    private static let nobody = CommandFailure(
        code: .access, message: "not logged in: run amas login NAME --url URL, or set AMAS_TOKEN")

    private static func notTheAPI(_ endpoint: EgressURL, _ answer: Answer) -> CommandFailure {
        let type = answer.headers["content-type"].map { ", \($0)" } ?? ""
        var message =
            "\(endpoint) is not the API of AMAS (HTTP status \(answer.status)\(type)); check --url or AMAS_URL"
        if answer.status < 300, !answer.hasAPIHeaders {
            message += ". A proxy must pass on the headers X-Request-Id and Cross-Origin-Resource-Policy"
        }
        return CommandFailure(code: .failed, message: message)
    }

    /// A problem document in a person's words, with the exit code of its kind.
    private static func failure(_ answer: Answer, _ path: String) -> CommandFailure {
        if answer.status == 404,
            let message = MissingResource.message(detail: TaskPrinting.plain(answer.body["detail"]), path: path)
        {
            return CommandFailure(code: .failed, message: message)
        }
        let title = answer.body["title"]?.stringValue ?? "HTTP status \(answer.status)"
        let fields = (answer.body["errors"]?.arrayValue ?? []).map { error in
            "  \(error["field"]?.stringValue ?? "?"): \(error["message"]?.stringValue ?? "")"
        }
        // Where fields are wrong, the detail is the first of them.
        let detail = fields.isEmpty ? answer.body["detail"]?.stringValue : nil
        let lines = [title + (detail.map { ": \($0)" } ?? "")] + fields
        let type = answer.body["type"]?.stringValue ?? ""
        let code: FailureCode =
            switch answer.status {
            case 400, 413, 415, 422: .usage
            case 401, 403: .access
            case 503 where type.isEmpty || type.hasSuffix("no_quorum"): .noQuorum
            case 504: .timeout
            default: .failed
            }
        var failure = CommandFailure(
            code: code, message: lines.joined(separator: "\n"), needsFreshLogin: type.hasSuffix("login_too_old"))
        failure.problem = type.split(separator: "/").last.map(String.init)
        return failure
    }
}

/// Which endpoint is asked first: the one that answered last, so that a dead one costs its time once.
private final class EndpointOrder: Sendable {
    private let count: Int
    private let first = Atomic<Int>(0)

    init(count: Int) {
        self.count = count
    }

    var places: [Int] {
        let first = first.load(ordering: .relaxed)
        return (0..<count).map { ($0 + first) % count }
    }

    func answered(_ place: Int) { first.store(place, ordering: .relaxed) }
}

extension EgressError {
    /// For a person at a terminal.
    fileprivate var sentence: String {
        switch self {
        case .connect(let reason), .tls(let reason), .invalidRequest(let reason): reason
        case .connectionLost(let reason): "the connection was lost: \(reason)"
        case .protocolViolation(let reason): "invalid HTTP response: \(reason)"
        case .policyDenied(let denial): "blocked by this client: \(denial)"
        case .resolution(let failure): "cannot resolve the host name: \(failure)"
        case .timeout: "timed out"
        case .tooLarge: "the response is too large"
        case .cancelled, .shutDown: "cancelled"
        case .overloaded: "too many concurrent requests"
        }
    }

    var isTimeout: Bool {
        if case .timeout = self { return true }
        return false
    }
}

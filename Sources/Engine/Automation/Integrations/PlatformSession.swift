import Egress
import Integrations
import JSON
import Telemetry
import TextEncoding

/// Why a request has brought no usable response.
enum Setback: Error, Sendable {
    /// It had no effect, and repeating it would not help.
    case refused(String)
    /// It had no effect, and may be repeated after the delay.
    case limited(seconds: Int?)
    /// It had no effect, and may work later.
    case notSent(String)
    /// It may have had an effect.
    case unknown(String)

    var reason: String {
        switch self {
        case .refused(let text), .notSent(let text), .unknown(let text): text
        case .limited: "the platform's rate limit is reached"
        }
    }

    static func catching<Value>(_ body: () async throws(AutomationError) -> Value) async throws(Setback) -> Value {
        do throws(AutomationError) {
            return try await body()
        } catch {
            throw error.isTemporary ? .notSent(error.description) : .refused(error.description)
        }
    }

    init(_ error: EgressError) {
        switch error {
        case .policyDenied(let denial): self = .refused(denial.withRemedy)
        case .invalidRequest(let reason): self = .refused(reason)
        case .tooLarge(.requestBody): self = .refused("the request is too large")
        case .resolution: self = .notSent("cannot resolve the host name")
        case .connect(let reason), .tls(let reason): self = .notSent(reason)
        case .timeout(.resolve), .timeout(.connect): self = .notSent("the connection timed out")
        case .overloaded: self = .notSent("too many outbound requests are in flight")
        case .timeout: self = .unknown("the response timed out")
        case .tooLarge: self = .unknown("the response is too large")
        case .cancelled, .shutDown: self = .unknown("the request was cancelled")
        case .connectionLost(let reason): self = .unknown("the connection was lost: \(reason)")
        case .protocolViolation(let reason): self = .unknown("invalid HTTP response: \(reason)")
        }
    }
}

/// One request and its response, without headers and credentials.
struct Exchange: Codable, Sendable {
    var wall: Wall
    var method: String
    var url: String
    var request: String
    var status: Int?
    var response: String?
    var error: String?
    var milliseconds: Int

    var json: JSONValue {
        [
            "time": wall.json, "method": .string(method), "url": .string(url), "request_body": .string(request),
            "status": status.map { JSONValue($0) } ?? .null, "response_body": JSONValue(response),
            "error": JSONValue(error), "duration_ms": JSONValue(milliseconds),
        ]
    }
}

/// Sends the requests of one attempt to a platform or a callback URL, and records them.
struct PlatformSession: Sendable {
    private static let recordedBytes: Int = 2_048
    /// Bounds the paging of a look-up.
    private static let readsPerAttempt: Int = 200

    let automation: Automation
    let timeout: Duration
    /// Masked in everything that is recorded.
    var secrets: [Secret]
    private(set) var exchanges: [Exchange] = []
    /// The time that the last response has named in `Retry-After`; 0 for none.
    private(set) var retryWall: Wall = 0
    private let integration: Integration?
    private let authorization: Authorization
    private var baseURL: String
    private var headers: [HTTPHeader]?
    private var bearer: String?

    init(_ automation: Automation, _ integration: Integration, _ credentials: Credentials) {
        (self.automation, self.integration, timeout) = (automation, integration, integration.timeout)
        // An email address is no secret, and responses are of little use without it.
        secrets = credentials.values.filter { $0.key != "email" }.values.map(Secret.init)
        let account = credentials.account(of: integration)
        authorization = integration.platform.connector.authorization(for: account, now: automation.now.seconds)
        baseURL = account.config.baseURL
    }

    init(_ automation: Automation, callingBack endpoint: Endpoint) {
        (self.automation, integration, timeout, secrets) = (automation, nil, .seconds(15), [])
        (authorization, baseURL) = (.headers([]), endpoint.description)
    }

    /// How long after a request's deadline its effect may still appear, also by another node's clock.
    static func margin(after timeout: Duration) -> Duration { min(timeout, .seconds(5)) }

    /// Sends reads until the step is something else.
    mutating func read(_ first: Step) async -> Result<Step, Setback> {
        var step = first
        for _ in 0..<Self.readsPerAttempt {
            guard case .read(let request, let then) = step else { return .success(step) }
            do throws(Setback) {
                step = then(try await send(request))
            } catch .unknown(let reason) {
                return .failure(.notSent(reason))
            } catch {
                return .failure(error)
            }
        }
        return .failure(.refused("it takes more than \(Self.readsPerAttempt) requests"))
    }

    /// Obtains what requests need, unless that has been done.
    mutating func authorize(rejected: String? = nil) async throws(Setback) {
        guard headers == nil || rejected != nil else { return }
        switch authorization {
        case .unavailable(let reason): throw .refused(reason)
        case .headers(let fixed):
            headers = fixed
            secrets += fixed.filter { $0.name.lowercased() == "authorization" }.compactMap {
                $0.value.split(separator: " ").last.map { Secret(String($0)) }
            }
        case .token(let request):
            guard let integration else { return }
            let token = try await token(request, of: integration, rejected: rejected)
            headers = [HTTPHeader("Authorization", prefix: "Bearer ", secret: Secret(token.value))]
            (bearer, baseURL) = (token.value, token.baseURL ?? baseURL)
            secrets.append(Secret(token.value))
        }
    }

    /// - Parameter deadline: for a write, the time after which another node may take it for lost.
    mutating func send(
        _ request: PlatformRequest, before deadline: ContinuousClock.Instant? = nil
    ) async throws(Setback) -> PlatformResponse {
        try await authorize()
        var (response, verdict) = try await judged(request, deadline)
        if case .unauthorized = verdict, let bearer {
            try await authorize(rejected: bearer)
            (response, verdict) = try await judged(request, deadline)
        }
        switch verdict {
        case .accepted: return response
        case .limited(let seconds): throw .limited(seconds: seconds)
        case .refused(let reason), .unauthorized(let reason): throw .refused(masked(reason))
        case .unavailable(let reason): throw .notSent(reason)
        case .unknown(let reason): throw .unknown(masked(reason))
        }
    }

    /// A token request. It is not recorded, because both bodies are credentials.
    func post(_ request: TokenRequest, before deadline: ContinuousClock.Instant?) async throws(Setback)
        -> PlatformResponse
    {
        do throws(Setback) {
            return try await transfer(.post, request.url, request.headers, request.body, deadline)
        } catch .unknown(let reason) {
            throw .notSent("the token request failed: \(reason)")
        }
    }

    private mutating func judged(
        _ request: PlatformRequest, _ deadline: ContinuousClock.Instant?
    ) async throws(Setback) -> (PlatformResponse, Verdict) {
        let (url, start, now) = (baseURL + request.path, ContinuousClock.now, automation.now)
        var exchange = Exchange(
            wall: now, method: request.method.rawValue,
            url: masked(integration == nil ? String(url.prefix { $0 != "?" }) : url),
            request: recorded(request.recordsBodies ? request.body : []), milliseconds: 0)
        var outcome = "not_sent"
        defer {
            exchange.milliseconds = Int((ContinuousClock.now - start) / .milliseconds(1))
            exchanges.append(exchange)
            automation.metrics.requests.with(integration?.platform.rawValue ?? Delivery.callback, outcome).increment()
        }
        let response: PlatformResponse
        do throws(Setback) {
            response = try await transfer(
                request.method, url, (headers ?? []) + request.headers, request.body, deadline)
        } catch {
            if case .unknown = error { outcome = "indeterminate" }
            exchange.error = masked(error.reason)
            throw error
        }
        (exchange.status, exchange.response) = (response.status, recorded(request.recordsBodies ? response.body : []))
        retryWall = response.retryAfter(now: now.seconds).map { automation.now.adding(.seconds($0)) } ?? 0
        var verdict =
            integration?.platform.connector.verdict(on: response, now: now.seconds)
            ?? Callback.verdict(on: response, now: now.seconds)
        if case .limited = verdict {} else if request.expectedStatuses.contains(response.status) { verdict = .accepted }
        outcome =
            switch verdict {
            case .accepted: "accepted"
            case .refused, .unauthorized: "refused"
            case .limited: "limited"
            case .unavailable: "not_sent"
            case .unknown: "indeterminate"
            }
        return (response, verdict)
    }

    private func transfer(
        _ method: HTTPMethod, _ url: String, _ headers: [HTTPHeader], _ body: [UInt8],
        _ deadline: ContinuousClock.Instant?
    ) async throws(Setback) -> PlatformResponse {
        let address: EgressURL
        do throws(PolicyDenial) {
            address = try EgressURL(url)
        } catch {
            throw .refused(error.description)
        }
        let left = deadline.map { $0 - .now } ?? timeout
        guard left > timeout / 4 else { throw .notSent("the node was too slow to send the request in time") }
        var request = EgressRequest(
            method, address, for: .userTarget, headers: headers, body: body,
            deadlines: EgressDeadlines(connect: min(left / 2, .seconds(5)), firstByte: left, idle: left, total: left),
            maximumResponseBytes: 16 << 20)
        request.reusesConnection = deadline == nil
        request.allowsProxy = automation.usesProxy && integration != nil
        do throws(EgressError) {
            let reply = try await automation.client.collect(request)
            return PlatformResponse(status: reply.status, headers: reply.head.headers, body: reply.body)
        } catch {
            throw Setback(error)
        }
    }

    func masked(_ text: String) -> String {
        // Masking a very short value would only garble the text.
        Automation.redacted(secrets.filter { $0.reveal().utf8.count >= 6 }.reduce(text) { $1.masked(in: $0) })
    }

    func masked(_ value: JSONValue) -> JSONValue { value.mappingStrings(masked) }

    private func recorded(_ body: [UInt8]) -> String {
        // Masked before it is cut, so that no part of a credential is left at the end.
        let text = masked(String(decoding: body.prefix(Self.recordedBytes + (16 << 10)), as: UTF8.self))
        return text.utf8.count > Self.recordedBytes ? text.cut(toBytes: Self.recordedBytes) + "…" : text
    }
}

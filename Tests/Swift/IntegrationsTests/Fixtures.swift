import Digests
import Egress
import Integrations
import JSON
import Testing

let marker: String = "0123456789abcdef0123456789abcdef"
/// 2026-01-01T00:00:00Z
let now: Int64 = 1_767_225_600
let secret: String = "a secret for tests"
let commit: String = String(repeating: "a1", count: 20)

/// An integration as the core presents it to a connector.
struct Integration: Sendable {
    let platform: IntegrationPlatform
    var account: Account

    var connector: any Connector { platform.connector }

    init(
        _ platform: IntegrationPlatform, _ settings: JSONValue = [:], baseURL: String? = nil,
        credentials: [String: String] = ["token": "the-token", "webhook_secret": secret]
    ) {
        let config = Config(
            baseURL: baseURL ?? platform.connector.defaultBaseURL ?? "https://platform.test",
            values: platform.connector.settings.completing(settings))
        self.platform = platform
        account = Account(config: config, credentials: credentials.mapValues(Secret.init))
    }

    /// Runs all stages of an action against responses in order.
    func perform(_ name: String, _ parameters: JSONValue, _ responses: [PlatformResponse] = []) throws -> Run {
        var run = Run(responses: responses[...])
        repeat {
            let (action, input) = try prepare(name, parameters, progress: run.progress.last)
            run.follow(action.perform(input))
        } while run.outcome == .next
        return run
    }

    /// Runs the recovery of one stage.
    func recover(
        _ name: String, _ parameters: JSONValue, progress: JSONValue? = nil, _ responses: [PlatformResponse] = []
    ) throws -> Run {
        let (action, input) = try prepare(name, parameters, progress: progress)
        var run = Run(responses: responses[...])
        switch action.recovery(input) {
        case .idempotent: run.outcome = .idempotent
        case .unsafe: run.outcome = .unsafe
        case .verifiable(let step): run.follow(step)
        }
        #expect(run.writes.isEmpty)
        return run
    }

    /// A request signed as the platform does it.
    func webhook(_ body: String, headers: [String: String] = [:], key: String = secret, time: Int64 = now) -> Webhook {
        var webhook = Webhook(headers: headers.map { HTTPHeader($0, $1) }, body: Array(body.utf8), now: now)
        guard let scheme = platform.signatureScheme else {
            webhook.token = Secret(key)
            return webhook
        }
        let preamble = scheme.preamble(identifier: "delivery-1", time: String(time))
        let code = KeyedHash.code(key: Array(key.utf8), preamble + webhook.body)
        webhook.headers.append(HTTPHeader(scheme.header, scheme.text(of: code)))
        if let name = scheme.timeHeader { webhook.headers.append(HTTPHeader(name, String(time))) }
        if let name = scheme.identifierHeader { webhook.headers.append(HTTPHeader(name, "delivery-1")) }
        return webhook
    }

    func events(_ payload: JSONValue, headers: [String: String] = [:]) throws -> [InboundEvent] {
        try events(of: webhook(payload.encoded, headers: headers))
    }

    /// Also checks that each event has exactly the fields of its type's example.
    func events(of webhook: Webhook) throws -> [InboundEvent] {
        let events = try #require(connector.receive(webhook, for: account).events)
        for event in events {
            let types = connector.events
            let type = types.first { (event.type + ".").hasPrefix($0.name + ".") } ?? types.first { $0.name == "*" }
            #expect(type?.example.objectValue?.keys.sorted() == event.data.objectValue?.keys.sorted())
            #expect(event.data.written().count <= InboundEvent.maximumBytes)
            #expect(!event.keys.isEmpty)
        }
        return events
    }

    private func prepare(_ name: String, _ parameters: JSONValue, progress: JSONValue?) throws -> (Action, ActionInput)
    {
        let action = try #require(connector.actions.first { $0.name == name })
        #expect(action.parameters.faults(in: parameters, named: "parameters") == [])
        let input = ActionInput(
            config: account.config, parameters: action.parameters.completing(parameters), marker: marker, since: now,
            now: now, progress: progress, account: account)
        return (action, input)
    }
}

struct Run {
    enum Outcome: Equatable { case done, next, refused, absent, inconclusive, lagging, idempotent, unsafe, waiting }

    var responses: ArraySlice<PlatformResponse>
    var requests: [PlatformRequest] = []
    var writes: [PlatformRequest] = []
    var progress: [JSONValue] = []
    var result: JSONValue = .null
    var outcome: Outcome = .waiting

    var lines: [String] { requests.map { "\($0.method.rawValue) \($0.path)" } }
    /// The body of the last write.
    var body: JSONValue { writes.last?.json ?? .null }

    /// The outcome is `waiting` if the responses run out.
    mutating func follow(_ step: Step) {
        switch step {
        case .read(let request, let then), .write(let request, let then):
            requests.append(request)
            if case .write = step { writes.append(request) }
            outcome = .waiting
            guard let response = responses.popFirst() else { return }
            #expect(response.status < 300 || request.expectedStatuses.contains(response.status))
            follow(then(response))
        case .done(let value): (outcome, result) = (.done, value)
        case .next(let value):
            outcome = .next
            progress.append(value)
        case .refused(let reason): (outcome, result) = (.refused, .string(reason))
        case .absent: outcome = .absent
        case .inconclusive(_, let lags): outcome = lags ? .lagging : .inconclusive
        }
    }
}

func reply(_ json: JSONValue, status: Int = 200, _ headers: [String: String] = [:]) -> PlatformResponse {
    PlatformResponse(status: status, headers: headers.map { HTTPHeader($0, $1) }, body: json.written())
}

extension PlatformRequest {
    var json: JSONValue { JSONValue.read(body) ?? .null }
}

extension Reception {
    var events: [InboundEvent]? { if case .events(let events, _) = self { events } else { nil } }
    var reply: WebhookReply? { if case .events(_, let reply) = self { reply } else { nil } }
    var isUnauthorized: Bool { if case .unauthorized = self { true } else { false } }
    var isMalformed: Bool { if case .malformed = self { true } else { false } }
}

extension JSONValue {
    var encoded: String { String(decoding: written(), as: UTF8.self) }

    /// The value at a path of names and array positions; null if there is none.
    subscript(path path: String) -> JSONValue {
        path.split(separator: ".").reduce(self) { value, name in
            (Int(name).map { value[$0] } ?? value[String(name)]) ?? .null
        }
    }

    func string(_ path: String) -> String { self[path: path].stringValue ?? "" }
    func elements(_ path: String) -> [JSONValue] { self[path: path].arrayValue ?? [] }

    /// The values of all members with this name, at any depth.
    func all(_ name: String) -> [JSONValue] {
        if let elements = arrayValue { return elements.flatMap { $0.all(name) } }
        guard case .object(let object) = self else { return [] }
        return object.members.flatMap { ($0.name == name ? [$0.value] : []) + $0.value.all(name) }
    }
}

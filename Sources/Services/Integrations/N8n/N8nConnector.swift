import Egress
import JSON

struct N8nConnector: Connector {
    let platform: IntegrationPlatform = .n8n
    let defaultBaseURL: String? = nil
    let requestsPerMinute: Int = 300
    let concurrency: Int = 4

    var settings: [Field] {
        [
            Field("deduplicates", .flag, "Whether the workflows ignore a repeated webhook-id.", default: false),
            Field("webhook_prefix", .text, "The path under which n8n serves webhooks.", default: "webhook"),
        ]
    }

    var credentials: [Field] {
        [
            Field("token", .text, "An n8n API key. It is sent only to the API, never to a webhook."),
            Field("webhook_secret", .text, "Signs calls to workflows and authenticates calls from them."),
            Field("webhook_token", .text, "A bearer token for Webhook nodes that use Header Auth."),
        ]
    }

    var actions: [Action] {
        [Self.triggerWebhook, Self.listWorkflows, Self.runWorkflow, Self.listExecutions, Self.getExecution]
    }

    var events: [EventType] {
        [
            EventType(
                "*", "A call from a workflow. Its type is the JSON's `type`, or `event`.", example: ["payload": [:]])
        ]
    }

    func problems(with account: Account) -> [FieldFault] {
        guard let prefix = account.config.text("webhook_prefix"), Self.encodedPath(prefix) == nil else { return [] }
        return [FieldFault("config.webhook_prefix", "must be a path such as webhook or webhook-test")]
    }

    /// A workflow sees and stores every header of its webhook, so only requests to the API add the key.
    func authorization(for account: Account, now: Int64) -> Authorization { .headers([]) }

    func test(_ config: Config) -> Step {
        .read(PlatformRequest(.get, "/healthz")) { _ in .done(["api_key_checked": false]) }
    }

    func test(account: Account) -> Step {
        guard let request = try? Self.api("/workflows?limit=1", account) else { return test(account.config) }
        return .read(request) { _ in .done(["api_key_checked": true]) }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        // Until its database is ready, n8n gives every request one of these responses and runs nothing.
        if response.status == 200, response.body.starts(with: "n8n is starting up".utf8) {
            return .unavailable("n8n is starting up")
        }
        if response.status == 503, response.json.text("message") == "Database is not ready!" {
            return .unavailable("n8n's database is not ready")
        }
        return .standard(response, now: now, message: response.json.text("message"))
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        let bearer = webhook.headers["Authorization"].flatMap {
            $0.hasPrefix("Bearer ") ? String($0.dropFirst(7)) : nil
        }
        let fault =
            webhook.headers["webhook-signature"] == nil
            ? Webhook.tokenFault(bearer, account) : webhook.signatureFault(platform, account)
        if let fault { return .unauthorized(fault) }
        guard let payload = JSONValue.read(webhook.body) else { return .malformed("the body is not JSON") }
        let id = webhook.headers["webhook-id"].flatMap { $0.isEmpty ? nil : $0 }
        let event = InboundEvent(
            payload.text("type").map(Self.eventType), keys: [id.map(Webhook.key(id:)) ?? webhook.bodyKey],
            fields: [("payload", payload)])
        return .events([event], reply: nil)
    }

    /// A type that is not a plain name becomes a subtype of `event`: `New Lead` is `event.New_Lead`.
    private static func eventType(_ text: String) -> String {
        guard !text.isWord(allowing: "._-") else { return text }
        let words = text.unicodeScalars.split { !$0.isAlphanumeric }.map { String($0) }
        return words.isEmpty ? "event" : "event." + words.joined(separator: "_")
    }
}

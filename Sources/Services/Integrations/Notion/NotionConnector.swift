import Egress
import JSON

struct NotionConnector: Connector {
    let platform: IntegrationPlatform = .notion
    let defaultBaseURL: String? = "https://api.notion.com"
    let requestsPerMinute: Int = 150
    let concurrency: Int = 2

    private static let version: HTTPHeader = HTTPHeader("Notion-Version", "2026-03-11")

    var settings: [Field] {
        [
            Field("parent", .text, "The id of the default parent of new pages."),
            Field("database", .text, "The id of the default database."),
            Field("data_source", .text, "The id of the default data source, for a database that has several."),
            Field("marker_property", .text, "A text property of the database that receives each entry's marker."),
            Field("bot_user", .text, "The user id of the integration's bot. Its events are dropped."), OAuth.tokenURL,
        ]
    }

    var credentials: [Field] {
        [
            Field("token", .text, "The integration's secret."),
            Field("webhook_secret", .text, "The verification token of the webhook subscription."),
        ] + OAuth.credentials
    }

    var actions: [Action] { [Self.createPage, Self.updatePage, Self.createEntry, Self.updateEntry, Self.appendBlocks] }

    var events: [EventType] {
        let id: JSONValue = "1429989f-e8ac-4eff-bc8f-57f56486db54"
        let example: JSONValue = [
            "id": id, "entity_type": "page", "parent_id": id, "parent_type": "page", "page_id": id, "author": id,
            "workspace": "Acme", "timestamp": "2026-01-01T00:00:00.000Z",
        ]
        return [
            EventType("page", "A page changed: created, content_updated and others.", example: example),
            EventType("comment", "A comment was created, updated or deleted.", example: example),
            EventType("*", "Any other event, such as those of databases and data sources.", example: example),
        ]
    }

    static func request(_ method: HTTPMethod, _ path: String, _ json: JSONValue? = nil) -> PlatformRequest {
        json.map { PlatformRequest(method, "/v1\(path)", headers: [version], json: $0) }
            ?? PlatformRequest(method, "/v1\(path)", headers: [version])
    }

    /// The id itself if it is a UUID, with or without hyphens, or the id in the URL of a page or database.
    static func id(_ text: String?) -> String? {
        guard var id = text else { return nil }
        if id.hasPrefix("https://") {
            let parts = id.prefix { $0 != "#" }.split { $0 == "?" || $0 == "&" }
            // The parameter p names a page that is open on top of the one in the path.
            id = String((parts.first { $0.hasPrefix("p=") } ?? parts[0]).suffix(32))
        }
        return id.filter { $0 != "-" }.isHexadecimal(digits: 32) ? id : nil
    }

    func problems(with account: Account) -> [FieldFault] {
        OAuth.faults(in: account)
            + ["parent", "database", "data_source"].filter {
                account.config.text($0) != nil && Self.id(account.config.text($0)) == nil
            }.map { FieldFault("config.\($0)", "must be a Notion id of 32 hexadecimal digits") }
    }

    func authorization(for account: Account, now: Int64) -> Authorization {
        let url = account.config.baseURL + "/v1/oauth/token"
        let authorization = OAuth.authorization(account, url: url, encoding: .jsonWithBasicAuthentication)
        guard case .token(var request) = authorization else { return authorization }
        request.headers.append(Self.version)
        return .token(request)
    }

    func test(_ config: Config) -> Step {
        .read(Self.request(.get, "/users/me")) {
            .done(
                .compact([
                    "user": $0.json["name"], "user_id": $0.json["id"], "workspace": $0.json.at("bot.workspace_name"),
                ]))
        }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        let json = response.json
        let message = [json.text("code"), json.text("message")].compactMap(\.self).joined(separator: ": ")
        let limit = json.text("additional_data.rate_limit_reason") ?? json.text("rate_limit_reason")
        switch response.status {
        case 429 where limit == "public_api_request_blocked": return .refused(response.reason(message))
        // 409 is a transaction that conflicted and was not applied.
        case 409, 529: return .limited(seconds: response.retryAfter(now: now))
        default: return .standard(response, now: now, message: message)
        }
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        // The handshake is the one request that cannot be verified.
        if webhook.body.count <= 1_024, let payload = JSONValue.read(webhook.body), payload.pairs.count == 1,
            let token = payload.text("verification_token"), token.isWord(allowing: "_-")
        {
            return .offer(Secret(token))
        }
        if let fault = webhook.signatureFault(platform, account) { return .unauthorized(fault) }
        guard let payload = webhook.object, let type = payload.text("type") else {
            return .malformed("the body is not a JSON object with a type")
        }
        if Self.isOwn(payload, account.config) { return .ignored }
        let isPage = payload.text("entity.type") == "page"
        let event = InboundEvent(
            type, keys: webhook.keys(id: payload.text("id")),
            fields: [
                ("id", payload.at("entity.id")), ("entity_type", payload.at("entity.type")),
                ("parent_id", payload.at("data.parent.id")), ("parent_type", payload.at("data.parent.type")),
                ("page_id", payload.at(isPage ? "entity.id" : "data.page_id")),
                ("author", payload.list("authors").first?["id"]), ("workspace", payload["workspace_name"]),
                ("timestamp", payload["timestamp"]),
            ])
        return .events([event], reply: nil)
    }

    /// Events carry no content, and so no marker. Without `bot_user`, any bot may be ours.
    private static func isOwn(_ payload: JSONValue, _ config: Config) -> Bool {
        func normalized(_ id: String?) -> String? { id?.lowercased().filter { $0 != "-" } }
        let (authors, bot) = (payload.list("authors"), normalized(config.text("bot_user")))
        return !authors.isEmpty
            && authors.allSatisfy { bot == nil ? $0["type"] == "bot" : normalized($0.text("id")) == bot }
    }
}

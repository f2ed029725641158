import Egress
import JSON

struct SlackConnector: Connector {
    let platform: IntegrationPlatform = .slack
    let defaultBaseURL: String? = "https://slack.com"
    let requestsPerMinute: Int = 60
    let concurrency: Int = 1

    var settings: [Field] {
        [
            Field("channel", .text, "The id of the default channel."),
            Field("bot_user", .text, "The user id of the app's bot. Its events are dropped."), OAuth.tokenURL,
        ]
    }

    var credentials: [Field] {
        [Field("token", .text, "The bot token."), Field("webhook_secret", .text, "The app's signing secret.")]
            + OAuth.credentials
    }

    var actions: [Action] { [Self.taskCompleted, Self.taskFailed, Self.alertTriggered, Self.customMessage] }

    /// The path of a Web API method. The base URL may end in `/api` already.
    static func path(_ method: String, _ config: Config) -> String {
        (config.baseURL.hasSuffix("/api") ? "/" : "/api/") + method
    }

    func problems(with account: Account) -> [FieldFault] { OAuth.faults(in: account) }

    func authorization(for account: Account, now: Int64) -> Authorization {
        let url = account.config.baseURL + Self.path("oauth.v2.access", account.config)
        return OAuth.authorization(account, url: url, encoding: .form)
    }

    func test(_ config: Config) -> Step {
        .read(PlatformRequest(.post, Self.path("auth.test", config), json: [:])) {
            .done(.compact(["team": $0.json["team"], "user": $0.json["user"], "user_id": $0.json["user_id"]]))
        }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        let error = response.json.text("error")?.line(limitedTo: 200)
        guard (200...299).contains(response.status) else { return .standard(response, now: now, message: error) }
        if response.json["ok"] == true { return .accepted }
        guard let error else { return .unknown(response.reason("not a response of Slack's API")) }
        switch error {
        case "ratelimited", "rate_limited": return .limited(seconds: response.retryAfter(now: now))
        case "internal_error", "fatal_error", "service_unavailable", "request_timeout": return .unknown(error)
        case "invalid_auth", "not_authed", "token_expired", "token_revoked", "account_inactive":
            return .unauthorized(error)
        default:
            let needed = response.json.text("needed").map { ["needs \($0)"] } ?? []
            let details = response.json.list("response_metadata.messages").compactMap(\.stringValue)
            return .refused(([error] + needed + details).joined(separator: "; ").line(limitedTo: 500))
        }
    }
}

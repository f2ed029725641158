import AnalysisKit
import Egress
import JSON

/// Jira Cloud.
struct JiraConnector: Connector {
    let platform: IntegrationPlatform = .jira
    let defaultBaseURL: String? = nil
    let requestsPerMinute: Int = 300
    let concurrency: Int = 4

    var settings: [Field] {
        [
            Field("project", .text, "The key of the default project."),
            Field("bot_user", .text, "The account id that AMAS acts as. Its events are dropped."), OAuth.tokenURL,
        ]
    }

    var credentials: [Field] {
        [
            Field("email", .text, "The e-mail address of the API token's account."),
            Field("token", .text, "An API token; without `email`, a bearer token."),
            Field("webhook_secret", .text, "The webhook's secret."),
        ] + OAuth.credentials
    }

    var actions: [Action] {
        [Self.createIssue, Self.updateIssue, Self.addComment, Self.transitionIssue, Self.createBug]
    }

    static func request(_ method: HTTPMethod, _ path: String, _ json: JSONValue? = nil) -> PlatformRequest {
        let (path, headers) = ("/rest/api/3\(path)", [HTTPHeader("Accept", "application/json")])
        return json.map { PlatformRequest(method, path, headers: headers, json: $0) }
            ?? PlatformRequest(method, path, headers: headers)
    }

    /// Nil behind the OAuth gateway, whose address is not the site's.
    static func url(of key: String?, _ config: Config) -> JSONValue? {
        guard let key, key.isWord(allowing: "_-"), !config.baseURL.contains("/ex/jira/") else { return nil }
        return "\(config.baseURL)/browse/\(key)"
    }

    func problems(with account: Account) -> [FieldFault] {
        var faults = OAuth.faults(in: account)
        if account["email"] != nil, account["token"] == nil {
            faults.append(FieldFault("credentials.token", "is required with email"))
        }
        if account.config.text("project")?.isWord(allowing: "_") == false {
            faults.append(FieldFault("config.project", "must be a project key such as SEC"))
        }
        return faults
    }

    func authorization(for account: Account, now: Int64) -> Authorization {
        if let email = account["email"], let token = account["token"] { return .headers([OAuth.basic(email, token)]) }
        return OAuth.authorization(account, url: "https://auth.atlassian.com/oauth/token", encoding: .json)
    }

    func test(_ config: Config) -> Step {
        .read(Self.request(.get, "/myself")) {
            .done(.compact(["user": $0.json["displayName"], "user_id": $0.json["accountId"]]))
        }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        // 409 is a concurrent change, and the request was not applied.
        if response.status == 429 || response.status == 409 {
            let reset = response.status == 429 ? response.headers["X-RateLimit-Reset"].flatMap(DataText.seconds) : nil
            return .limited(
                seconds: response.retryAfter(now: now) ?? reset.flatMap { response.delay(until: $0, now: now) })
        }
        // Jira serves a request with a bad token as an anonymous one, which finds no project and no issue.
        if let login = response.headers["X-Seraph-LoginReason"],
            response.status == 200 || (400...499).contains(response.status),
            login.contains("AUTHENTICATED_FAILED") || login.contains("AUTHENTICATION_DENIED")
        {
            return .unauthorized(response.reason("Jira rejected the credentials; the token may have expired"))
        }
        let fields = (response.json["errors"]?.pairs ?? []).map { "\($0.name): \($0.value.stringValue ?? "invalid")" }
        let messages = response.json.list("errorMessages").compactMap(\.stringValue) + fields
        return .standard(response, now: now, message: messages.joined(separator: "; "))
    }
}

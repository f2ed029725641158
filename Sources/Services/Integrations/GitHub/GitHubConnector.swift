import Egress
import JSON

/// GitHub, GitHub Enterprise Server and Gitea.
struct GitHubConnector: Connector {
    let platform: IntegrationPlatform = .github
    let defaultBaseURL: String? = "https://api.github.com"
    let requestsPerMinute: Int = 60
    let concurrency: Int = 1

    var settings: [Field] {
        [
            Field("repositories", .texts, "The allowed repositories, each `owner/name` or `owner/*`.", required: true),
            Field("app_id", .integer(1...Int64.max), "The id of the GitHub App."),
            Field("installation_id", .integer(1...Int64.max), "The id of the App's installation."),
            Field("api_version", .text, "The REST API version.", default: "2026-03-10"),
            Field("git_url", .text, "The URL under which repositories are cloned. Derived from base_url by default."),
            Field("bot_user", .text, "The login that AMAS acts as. Its events are dropped."), OAuth.tokenURL,
        ]
    }

    var credentials: [Field] {
        [
            Field("token", .text, "A personal access token."),
            Field("private_key", .text, "The GitHub App's private key in PEM format."),
            Field("webhook_secret", .text, "The webhook's secret."),
        ] + OAuth.credentials
    }

    var actions: [Action] {
        [
            Self.createIssue, Self.createPullRequest, Self.addComment, Self.createReview, Self.triggerWorkflow,
            Self.scan,
            Self.proposePatch,
        ]
    }

    func problems(with account: Account) -> [FieldFault] {
        var faults = OAuth.faults(in: account) + PrivateKey.faults(in: account) + account.config.urlFaults("git_url")
        let patterns = GitHubRepository.patterns(account.config)
        if patterns.isEmpty || !patterns.allSatisfy(GitHubRepository.isPattern) {
            faults.append(FieldFault("config.repositories", "must list repositories as owner/name or owner/*"))
        }
        if account.config.text("api_version")?.isWord(allowing: "-") == false {
            faults.append(FieldFault("config.api_version", "must be a date such as 2026-03-10"))
        }
        if account["private_key"] != nil {
            faults += ["app_id", "installation_id"].filter { account.config.text($0) == nil }
                .map { FieldFault("config.\($0)", "is required with private_key") }
        } else if account.config.isGitHubApp, account["token"] != nil || account["refresh_token"] != nil {
            faults.append(FieldFault("credentials.private_key", "is required with app_id"))
        }
        return faults
    }

    func authorization(for account: Account, now: Int64) -> Authorization {
        let config = account.config
        guard let key = account["private_key"], let app = config.text("app_id"),
            let installation = config.text("installation_id")
        else { return OAuth.authorization(account, url: config.gitURL + "/login/oauth/access_token", encoding: .form) }
        let claims: JSONValue = ["iat": .integer(now - 60), "exp": .integer(now + 540), "iss": app.json]
        guard let token = PrivateKey.webToken(claims: claims, pem: key) else {
            return .unavailable("credentials.private_key \(PrivateKey.unusable)")
        }
        let request = TokenRequest(
            url: "\(config.baseURL)/app/installations/\(installation)/access_tokens",
            headers: config.githubHeaders + [HTTPHeader("Authorization", prefix: "Bearer ", secret: token)], body: [],
            spendsRefreshToken: false
        ) { response in response.json.text("token").map { Grant(accessToken: Secret($0), lifetimeSeconds: 3_600) } }
        return .token(request)
    }

    func test(_ config: Config) -> Step {
        let path = config.isGitHubApp ? "/installation/repositories?per_page=1" : "/user"
        return .read(PlatformRequest(.get, path, headers: config.githubHeaders)) {
            .done(.compact(["user": $0.json["login"], "repositories": $0.json["total_count"]]))
        }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        let message = response.json.text("message")
        if response.status == 403 || response.status == 429 {
            if let seconds = response.retryAfter(now: now) { return .limited(seconds: seconds) }
            if response.headers["X-RateLimit-Remaining"] == "0" {
                let reset = response.headers["X-RateLimit-Reset"].flatMap { Double($0) }
                return .limited(seconds: reset.flatMap { response.delay(until: $0, now: now) } ?? 60)
            }
            if response.status == 429 || message?.lowercased().contains("rate limit") == true {
                return .limited(seconds: 60)
            }
        }
        // Following the redirect could act on a repository that the settings do not allow.
        if response.status == 301 || response.status == 307 {
            return .refused(
                response.reason("the repository was renamed or moved; use its new name in config.repositories"))
        }
        let details = response.json.list("errors").map { error in
            error.stringValue ?? error.text("message")
                ?? [error.text("field"), error.text("code")].compactMap(\.self).joined(separator: " ")
        }
        // The limit on content creation.
        if response.status == 422, details.contains(where: { $0.contains("submitted too quickly") }) {
            return .limited(seconds: 60)
        }
        return .standard(response, now: now, message: ([message].compactMap(\.self) + details).joined(separator: "; "))
    }
}

extension Config {
    var isGitHubApp: Bool { text("app_id") != nil }
    var isGitea: Bool { baseURL.hasSuffix("/api/v1") }

    var githubHeaders: [HTTPHeader] {
        [
            HTTPHeader("Accept", "application/vnd.github+json"), HTTPHeader("User-Agent", "amas"),
            HTTPHeader("X-GitHub-Api-Version", text("api_version") ?? "2026-03-10"),
        ]
    }

    /// The URL before `/owner/name.git`.
    var gitURL: String {
        if let url = text("git_url") { return url.withoutTrailingSlash }
        if isGitea || baseURL.hasSuffix("/api/v3") { return String(baseURL.dropLast("/api/v3".count)) }
        return baseURL.replacing("://api.", with: "://", maxReplacements: 1)
    }
}

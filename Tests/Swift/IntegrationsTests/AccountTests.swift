import Egress
import Integrations
import JSON
import Testing

extension Integration {
    func tokenRequest() throws -> TokenRequest {
        let request: TokenRequest? =
            if case .token(let request) = connector.authorization(for: account, now: now) { request } else { nil }
        return try #require(request)
    }
}

@Suite struct AccountTests {
    private static let refreshing: [String: String] = ["refresh_token": "r&1", "client_id": "c", "client_secret": "s"]

    @Test(arguments: IntegrationPlatform.allCases, [[:], ["webhook_secret": "s"], ["token": "t"]])
    func partialCredentialsAreValid(_ platform: IntegrationPlatform, _ credentials: [String: String]) {
        let integration = Integration(platform, ["repositories": ["acme/shop"]], credentials: credentials)
        #expect(integration.connector.problems(with: integration.account) == [])
    }

    private static let invalid: [(Integration, String)] = [
        (Integration(.github, ["repositories": ["*/*"]]), "config.repositories"),
        (Integration(.github, ["repositories": ["acme/.."]]), "config.repositories"),
        (Integration(.github, ["repositories": ["a/b"], "git_url": "ssh://host"]), "config.git_url"),
        (Integration(.github, ["repositories": ["a/b"], "app_id": 1]), "credentials.private_key"),
        (
            Integration(
                .github, ["repositories": ["a/b"], "app_id": 1, "installation_id": 2], credentials: ["private_key": "x"]
            ),
            "credentials.private_key"
        ),
        (Integration(.slack, credentials: ["refresh_token": "r", "client_id": "c"]), "credentials.client_secret"),
        (Integration(.n8n, ["webhook_prefix": "../api"]), "config.webhook_prefix"),
        (Integration(.notion, ["parent": "Reports"]), "config.parent"),
        (Integration(.jira, credentials: ["email": "a@acme.test"]), "credentials.token"),
        (Integration(.salesforce, ["external_id_field": "a/b"]), "config.external_id_field"),
        (Integration(.salesforce, credentials: ["client_secret": "s"]), "credentials.client_id"),
    ]

    @Test(arguments: invalid)
    func faultsNameTheirField(_ integration: Integration, _ field: String) {
        #expect(integration.connector.problems(with: integration.account).map(\.field) == [field])
    }

    @Test(arguments: [
        (IntegrationPlatform.github, "https://github.com/login/oauth/access_token", "refresh_token=r%261"),
        (.slack, "https://slack.com/api/oauth.v2.access", "refresh_token=r%261"),
        (.notion, "https://api.notion.com/v1/oauth/token", #""refresh_token":"r&1"}"#),
        (.jira, "https://auth.atlassian.com/oauth/token", #""client_secret":"s""#),
        (.salesforce, "https://platform.test/services/oauth2/token", "grant_type=refresh_token"),
    ])
    func refresh(_ platform: IntegrationPlatform, _ url: String, _ part: String) throws {
        let request = try Integration(platform, credentials: Self.refreshing).tokenRequest()
        #expect(request.url == url && request.spendsRefreshToken)
        #expect(String(decoding: request.body, as: UTF8.self).contains(part))
        let grant = request.grant(reply(["access_token": "a", "refresh_token": "r2", "expires_in": 60]))
        #expect(grant?.refreshToken == Secret("r2") && grant?.lifetimeSeconds == 60)
        #expect(request.grant(reply(["ok": false, "error": "invalid_refresh_token"])) == nil)
        let own = Integration(platform, ["token_url": "https://sso.test/token"], credentials: Self.refreshing)
        #expect(try own.tokenRequest().url == "https://sso.test/token")
    }

    @Test func salesforceUsesClientCredentialsAndTheInstanceURL() throws {
        let request = try Integration(.salesforce, credentials: ["client_id": "c", "client_secret": "s"]).tokenRequest()
        #expect(request.body == Array("grant_type=client_credentials&client_id=c&client_secret=s".utf8))
        #expect(!request.spendsRefreshToken)
        #expect(
            request.grant(reply(["access_token": "a", "instance_url": "https://i.test/"]))?.baseURL == "https://i.test")
    }

    private static let fixed: [(Integration, [String])] = [
        (Integration(.github), ["Bearer the-token"]), (Integration(.n8n), []),
        (Integration(.jira, credentials: ["email": "a", "token": "b"]), ["Basic YTpi"]),
    ]

    @Test(arguments: fixed)
    func fixedHeaders(_ integration: Integration, _ values: [String]) {
        let authorization = integration.connector.authorization(for: integration.account, now: now)
        let headers: [HTTPHeader]? = if case .headers(let headers) = authorization { headers } else { nil }
        #expect(headers?.map(\.value) == values)
    }

    @Test(arguments: IntegrationPlatform.allCases)
    func theConnectionTestOnlyReads(_ platform: IntegrationPlatform) {
        var run = Run(responses: [reply([:])])
        run.follow(platform.connector.test(account: Integration(platform).account))
        #expect(run.outcome == .done && run.requests.count == 1 && run.writes.isEmpty)
    }
}

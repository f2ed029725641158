import Integrations
import JSON
import Testing

@Suite struct VerdictTests {
    private static let cases: [(IntegrationPlatform, PlatformResponse, Verdict)] = [
        (.github, reply([:], status: 201), .accepted),
        (.github, reply([:], status: 403, ["retry-after": "7"]), .limited(seconds: 7)),
        (
            .github, reply([:], status: 403, ["x-ratelimit-remaining": "0", "x-ratelimit-reset": "\(now + 90)"]),
            .limited(seconds: 90)
        ),
        (.github, reply(["message": "You have exceeded a secondary rate limit"], status: 403), .limited(seconds: 60)),
        (.github, reply(["message": "No access"], status: 403), .refused("HTTP 403: No access")),
        (
            .github, reply(["message": "Invalid", "errors": [["field": "base", "code": "missing"]]], status: 422),
            .refused("HTTP 422: Invalid; base missing")
        ),
        (.github, reply([:], status: 401), .unauthorized("HTTP 401")),
        (.github, reply([:], status: 502), .unknown("HTTP 502")),
        (.slack, reply(["ok": true]), .accepted),
        (.slack, reply(["ok": false, "error": "internal_error"]), .unknown("internal_error")),
        (.slack, reply(["ok": false, "error": "token_expired"]), .unauthorized("token_expired")),
        (.slack, reply(["ok": false, "error": "missing_scope", "needed": "x"]), .refused("missing_scope; needs x")),
        (.slack, reply("a proxy's page"), .unknown("HTTP 200: not a response of Slack's API")),
        (.slack, reply([:], status: 429, ["Retry-After": "3"]), .limited(seconds: 3)),
        (.n8n, reply([:], status: 524), .unknown("HTTP 524")),
        (.n8n, reply([:], status: 303), .unknown("HTTP 303")),
        (.n8n, reply(["message": "not registered"], status: 404), .refused("HTTP 404: not registered")),
        (.notion, reply([:], status: 529, ["Retry-After": "2"]), .limited(seconds: 2)),
        (.notion, reply([:], status: 503, ["Retry-After": "2"]), .unknown("HTTP 503")),
        (
            .notion, reply(["additional_data": ["rate_limit_reason": "public_api_request_blocked"]], status: 429),
            .refused("HTTP 429")
        ),
        (.jira, reply([:], status: 429, ["X-RateLimit-Reset": "2026-01-01T00:01:00Z"]), .limited(seconds: 60)),
        (.jira, reply([:], status: 409), .limited(seconds: nil)),
        (.jira, reply(["errors": ["summary": "required"]], status: 400), .refused("HTTP 400: summary: required")),
        (.salesforce, reply([["errorCode": "REQUEST_LIMIT_EXCEEDED"]], status: 403), .limited(seconds: 900)),
        (.salesforce, reply([["errorCode": "UNABLE_TO_LOCK_ROW"]], status: 400), .limited(seconds: nil)),
        (
            .salesforce, reply([["errorCode": "DUPLICATES_DETECTED"]], status: 400),
            .refused("HTTP 400: DUPLICATES_DETECTED")
        ),
        (.salesforce, reply([], status: 300), .refused("HTTP 300: several records have this external id")),
    ]

    @Test(arguments: cases)
    func verdicts(_ platform: IntegrationPlatform, _ response: PlatformResponse, _ expected: Verdict) {
        #expect(platform.connector.verdict(on: response, now: now) == expected)
    }

    private static let delays: [([String: String], Int?)] = [
        ([:], nil), (["Retry-After": "soon"], nil), (["Retry-After": "nan"], nil), (["Retry-After": "-5"], 0),
        (["Retry-After": "1.2"], 2), (["Retry-After": "1e99"], 86_400),
        (["Retry-After": "Thu, 01 Jan 2026 00:02:00 GMT"], 120),
        (["Retry-After": "Sun, 06 Nov 1994 08:49:37 GMT", "Date": "Sun, 06 Nov 1994 08:49:30 GMT"], 7),
    ]

    @Test(arguments: delays)
    func retryAfter(_ headers: [String: String], _ seconds: Int?) {
        #expect(Verdict.standard(reply([:], status: 429, headers), now: now) == .limited(seconds: seconds))
    }
}

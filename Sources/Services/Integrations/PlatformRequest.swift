public import Egress
public import JSON

public struct PlatformRequest: Sendable {
    public var method: HTTPMethod
    /// Percent-encoded path and query, appended to the base URL. It starts with a slash.
    public var path: String
    /// Those of the authorization are added.
    public var headers: [HTTPHeader]
    public var body: [UInt8]
    /// Statuses that the step handles itself unless the verdict is `limited`, such as 404 or 422.
    public var expectedStatuses: Set<Int>
    /// False for the content of a repository's files, which may have secrets.
    public var recordsBodies = true

    public init(
        _ method: HTTPMethod, _ path: String, headers: [HTTPHeader] = [], body: [UInt8] = [], expecting: Set<Int> = []
    ) {
        (self.method, self.path, self.headers, self.body, expectedStatuses) = (method, path, headers, body, expecting)
    }

    public init(
        _ method: HTTPMethod, _ path: String, headers: [HTTPHeader] = [], json: JSONValue, expecting: Set<Int> = []
    ) {
        self.init(
            method, path, headers: headers + [HTTPHeader("Content-Type", "application/json; charset=utf-8")],
            body: json.written(), expecting: expecting)
    }
}

public struct PlatformResponse: Sendable {
    public let status: Int
    public let headers: [HTTPHeader]
    public let body: [UInt8]
    /// Null if the body is not JSON.
    public let json: JSONValue

    public init(status: Int, headers: [HTTPHeader] = [], body: [UInt8] = []) {
        (self.status, self.headers, self.body, json) = (status, headers, body, JSONValue.read(body) ?? .null)
    }
}

/// What a response means for the request.
public enum Verdict: Sendable, Equatable {
    case accepted
    /// It had no effect, and repeating it would not help. The text is the platform's reason.
    case refused(String)
    /// It had no effect because the token is invalid or has expired.
    case unauthorized(String)
    /// It had no effect, and may be sent again after the delay.
    case limited(seconds: Int?)
    /// It had no effect, because the platform is not ready.
    case unavailable(String)
    /// It may have had an effect.
    case unknown(String)
}

/// How the requests of an integration are authorized.
public enum Authorization: Sendable {
    /// These headers go with every request.
    case headers([HTTPHeader])
    /// Each request carries a bearer token, which is obtained first and renewed when it expires or is rejected.
    case token(TokenRequest)
    /// The credentials allow no calls, for this reason.
    case unavailable(String)
}

public struct TokenRequest: Sendable {
    /// A POST goes there. It may be another host than the API's, but never one that a response has named.
    public var url: String
    public var headers: [HTTPHeader]
    public var body: [UInt8]
    /// Whether the request spends the credential `refresh_token`. Then one node at a time sends it.
    public var spendsRefreshToken: Bool
    /// Nil if the response has no token.
    public var grant: @Sendable (PlatformResponse) -> Grant?

    public init(
        url: String, headers: [HTTPHeader], body: [UInt8], spendsRefreshToken: Bool,
        grant: @escaping @Sendable (PlatformResponse) -> Grant?
    ) {
        (self.url, self.headers, self.body) = (url, headers, body)
        (self.spendsRefreshToken, self.grant) = (spendsRefreshToken, grant)
    }
}

public struct Grant: Sendable {
    public var accessToken: Secret
    /// Replaces the credential `refresh_token`.
    public var refreshToken: Secret?
    /// Nil if the token lasts until it is rejected.
    public var lifetimeSeconds: Int?
    /// Replaces the base URL for calls with this token.
    public var baseURL: String?

    public init(accessToken: Secret, refreshToken: Secret? = nil, lifetimeSeconds: Int? = nil, baseURL: String? = nil) {
        (self.accessToken, self.refreshToken) = (accessToken, refreshToken)
        (self.lifetimeSeconds, self.baseURL) = (lifetimeSeconds, baseURL)
    }
}

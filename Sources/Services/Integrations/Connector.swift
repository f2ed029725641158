public import Egress
public import JSON

/// Everything that is specific to one platform. A connector performs no I/O and keeps no state.
public protocol Connector: Sendable {
    var platform: IntegrationPlatform { get }
    /// The API's address, without a trailing slash. Nil if `config.base_url` is required.
    var defaultBaseURL: String? { get }
    /// The default of `config.requests_per_minute`.
    var requestsPerMinute: Int { get }
    /// How many deliveries of one integration may be in flight.
    var concurrency: Int { get }
    /// The fields of `config` besides `base_url`, `requests_per_minute` and `timeout_seconds`.
    var settings: [Field] { get }
    /// The fields of `credentials`; all are strings.
    var credentials: [Field] { get }
    var actions: [Action] { get }
    var events: [EventType] { get }

    /// Why the settings and credentials do not fit together. Each field has been checked on its own.
    func problems(with account: Account) -> [FieldFault]
    /// Why a rule on this event type could never fire; nil if it may.
    func objection(toEvent type: String, _ config: Config) -> String?
    /// - Parameter now: seconds since 1970.
    func authorization(for account: Account, now: Int64) -> Authorization
    /// Reads only, and ends in `done` with what a user wants to know about the connection.
    func test(_ config: Config) -> Step
    /// The same, and also checks a credential that `authorization` does not send with every request.
    func test(account: Account) -> Step
    /// Classifies every response before a step sees it.
    func verdict(on response: PlatformResponse, now: Int64) -> Verdict
    /// Verifies a webhook in constant time before it parses more than verification needs. May take long for a large body.
    func receive(_ webhook: Webhook, for account: Account) -> Reception
}

extension Connector {
    public func test(account: Account) -> Step { test(account.config) }

    public func objection(toEvent type: String, _ config: Config) -> String? {
        guard !type.isWord(allowing: "._-") else { return nil }
        return "unknown event \(type.line(limitedTo: 80)); a type has only letters, digits, dots, hyphens and "
            + "underscores, as amas integrations events shows"
    }
}

/// An integration's settings.
public struct Config: Sendable {
    /// Without a trailing slash; may have a path.
    public var baseURL: String
    /// A JSON object, with the defaults of the connector's fields filled in.
    public var values: JSONValue

    public init(baseURL: String, values: JSONValue) { (self.baseURL, self.values) = (baseURL, values) }

    public subscript(name: String) -> JSONValue? { values[name] }
}

/// An integration's settings and credentials.
public struct Account: Sendable {
    public var config: Config
    public var credentials: [String: Secret]

    public init(config: Config, credentials: [String: Secret]) {
        (self.config, self.credentials) = (config, credentials)
    }
}

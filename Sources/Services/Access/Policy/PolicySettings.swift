public import Egress

/// Where Open Policy Agent is asked.
public struct PolicySettings: Sendable {
    /// Of the decision in its REST API.
    public let url: EgressURL
    /// Of one attempt; there are two.
    public var timeout: Duration
    /// For an agent that asks for one.
    public var token: Secret?

    public init(url: EgressURL, timeout: Duration = .milliseconds(100), token: Secret? = nil) {
        self.url = url
        self.timeout = timeout
        self.token = token
    }
}

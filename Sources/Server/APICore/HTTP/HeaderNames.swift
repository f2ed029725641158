import HTTPTypes

extension HTTPField.Name {
    private static func known(_ name: StaticString) -> HTTPField.Name {
        guard let name = HTTPField.Name("\(name)") else { preconditionFailure("a header name of ours is a token") }
        return name
    }

    static let requestID = known("X-Request-Id")
    static let mcpVersion = known("MCP-Protocol-Version")
    static let mcpMethod = known("Mcp-Method")
    static let mcpName = known("Mcp-Name")
    static let amasIndex = known("X-Amas-Index")
    static let amasNode = known("X-Amas-Node")
    static let amasCache = known("X-Amas-Cache")
    static let amasBudget = known("X-Amas-Budget-USD")
    static let amasTimeout = known("X-Amas-Timeout")
    static let amasProvider = known("X-Amas-Provider")
    static let amasAttempts = known("X-Amas-Attempts")
    static let amasCost = known("X-Amas-Cost-USD")
    static let amasDropped = known("X-Amas-Dropped-Parameters")
    static let amasRedacted = known("X-Amas-Redacted")
    static let apiKey = known("X-Api-Key")
    static let retryOn = known("X-Amas-Retry-On")
    static let idempotencyKey = known("Idempotency-Key")
    static let idempotencyReplayed = known("Idempotency-Replayed")
    static let serverTiming = known("Server-Timing")
    static let traceparent = known("traceparent")
    static let tracestate = known("tracestate")
    static let prefer = known("Prefer")
    static let preferenceApplied = known("Preference-Applied")
    static let link = known("Link")
    static let rateLimit = known("RateLimit")
    static let rateLimitPolicy = known("RateLimit-Policy")
    static let referrerPolicy = known("Referrer-Policy")
    static let forwarded = known("Forwarded")
    static let forwardedFor = known("X-Forwarded-For")
    static let deprecation = known("Deprecation")
    static let sunset = known("Sunset")
    static let lastEventID = known("Last-Event-ID")
}

package import HTTPTypes

extension HTTPField.Name {
    package static func known(_ name: StaticString) -> HTTPField.Name {
        guard let name = HTTPField.Name("\(name)") else { preconditionFailure("a header name of ours is a token") }
        return name
    }

    package static let requestID = known("X-Request-Id")
    package static let amasIndex = known("X-Amas-Index")
    static let amasNode = known("X-Amas-Node")
    package static let amasCache = known("X-Amas-Cache")
    static let retryOn = known("X-Amas-Retry-On")
    package static let idempotencyKey = known("Idempotency-Key")
    package static let idempotencyReplayed = known("Idempotency-Replayed")
    static let serverTiming = known("Server-Timing")
    package static let traceparent = known("traceparent")
    static let tracestate = known("tracestate")
    package static let prefer = known("Prefer")
    package static let preferenceApplied = known("Preference-Applied")
    package static let link = known("Link")
    package static let rateLimit = known("RateLimit")
    static let rateLimitPolicy = known("RateLimit-Policy")
    package static let referrerPolicy = known("Referrer-Policy")
    package static let forwarded = known("Forwarded")
    static let forwardedFor = known("X-Forwarded-For")
    static let deprecation = known("Deprecation")
    static let sunset = known("Sunset")
    package static let lastEventID = known("Last-Event-ID")
}

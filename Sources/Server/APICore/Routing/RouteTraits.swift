/// How the server treats the requests of a route before and after its handler.
package struct RouteTraits: Sendable {
    package enum RateLimit: Sendable {
        /// The limit for reads or for writes.
        case byMethod
        case policy(RatePolicy)
        case exempt
    }

    /// Which requests are logged at info level. All others are logged at debug level.
    package enum RequestLog: Sendable {
        case writesAndFailures
        case failures
        case nothing
    }

    /// `Prefer: wait` and streams turn an immediate request into a waiting one.
    package var requestClass: RequestClass
    /// The limit of a JSON body. Nil: `APILimits.bodyBytes`.
    package var bodyBytes: Int?
    package var rateLimit: RateLimit
    package var log: RequestLog
    /// Whether the handler of a waiting request is cancelled when its client disconnects.
    package var endsWithClient: Bool
    /// The request is passed to another server and stores nothing here. It can fail with 502, and
    /// its `Idempotency-Key` is ignored.
    package var isProxied: Bool
    /// Responses contain credentials, so no cache may store them.
    package var isConfidential: Bool
    /// Nil: bearer tokens and plain problem documents.
    package var dialect: ClientDialect?
    /// May return a filter for a body that is, or may be, above the limit.
    package var bodyFilter: (@Sendable (Call) throws(Problem) -> (any BodyFilter)?)?

    package init(
        requestClass: RequestClass = .immediate, bodyBytes: Int? = nil, rateLimit: RateLimit = .byMethod,
        log: RequestLog = .writesAndFailures, endsWithClient: Bool = false, isProxied: Bool = false,
        isConfidential: Bool = false, dialect: ClientDialect? = nil
    ) {
        self.requestClass = requestClass
        self.bodyBytes = bodyBytes
        self.rateLimit = rateLimit
        self.log = log
        self.endsWithClient = endsWithClient
        self.isProxied = isProxied
        self.isConfidential = isConfidential
        self.dialect = dialect
    }

    /// Served however busy the node is, and without the policy agent.
    package static let probe = RouteTraits(requestClass: .probe, rateLimit: .exempt)
    /// A probe for which 503 is a normal response.
    package static let healthCheck = RouteTraits(requestClass: .probe, rateLimit: .exempt, log: .nothing)
    package static let confidential = RouteTraits(isConfidential: true)
    /// An attempt to log in, limited by the client's address.
    package static let login = RouteTraits(rateLimit: .policy(.logins), isConfidential: true)
}

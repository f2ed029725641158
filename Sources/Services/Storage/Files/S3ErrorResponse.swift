import Egress

/// An error that the store has returned. It omits the body's text, which can quote the request's credentials.
struct S3ErrorResponse: Equatable, Sendable {
    private static let inspectedBytes = 2_048
    private static let nameLength = 64

    private static let redirectStatuses: Set<Int> = [301, 302, 307]
    private static let transientStatuses: Set<Int> = [408, 429, 500, 502, 503, 504, 509]
    /// The codes that botocore retries for S3, and the conflict between a request and its own earlier attempt.
    private static let transientCodes: Set<String> = [
        "BadDigest", "BandwidthLimitExceeded", "ExpiredToken", "ExpiredTokenException", "LimitExceededException",
        "OperationAborted", "PriorRequestNotComplete", "RequestLimitExceeded", "RequestThrottled",
        "RequestThrottledException", "RequestTimeout", "RequestTimeoutException", "SlowDown", "ThrottledException",
        "Throttling", "ThrottlingException", "TooManyRequestsException",
    ]
    private static let wrongRegionCodes: Set<String> = [
        "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "PermanentRedirect",
    ]

    let status: Int
    /// Empty if the body has none.
    let code: String
    /// The bucket's region, if the request was meant for another.
    let region: String?
    let retryAfter: Duration?

    /// Nil for a success. S3 may send the status 200, then white space while it works, and then an error.
    init?(_ reply: EgressReply) {
        let start = reply.body.drop { $0 <= UInt8(ascii: " ") }.prefix(Self.inspectedBytes)
        let body = String(decoding: start, as: UTF8.self)
        let hasError = body.firstRange(of: "<Error>") != nil || body.firstRange(of: "<Error ") != nil
        guard hasError || !(200..<300).contains(reply.status) else { return nil }
        let code = Self.name(Self.element("Code", in: body)) ?? ""
        let isMisdirected = Self.redirectStatuses.contains(reply.status) || Self.wrongRegionCodes.contains(code)
        let named = reply.head.headers["x-amz-bucket-region"] ?? Self.element("Region", in: body)
        status = reply.status
        self.code = code
        region = isMisdirected ? Self.name(named) : nil
        retryAfter = reply.head.headers["Retry-After"].flatMap { UInt32($0) }.map { Duration.seconds($0) }
    }

    var isMissingObject: Bool { status == 404 && code == "NoSuchKey" }

    /// Stores differ in the codes with which they reject a key or a token.
    var mayRejectCredentials: Bool { [400, 401, 403].contains(status) }

    var isTransient: Bool {
        if (200..<300).contains(status) || Self.redirectStatuses.contains(status) || region != nil { return true }
        return Self.transientStatuses.contains(status) || Self.transientCodes.contains(code)
    }

    private static func element(_ name: String, in body: String) -> String? {
        guard let tag = body.firstRange(of: "<\(name)>") else { return nil }
        return String(body[tag.upperBound...].prefix { $0 != "<" })
    }

    /// Returns the text only if it is safe in a log line, a header and a host name.
    private static func name(_ text: String?) -> String? {
        guard let text, (1...nameLength).contains(text.count) else { return nil }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") } ? text : nil
    }
}

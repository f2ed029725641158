import Egress

/// Why a request to the object store failed.
enum ObjectStoreFault: Error, Equatable, CustomStringConvertible {
    case transport(EgressError)
    case response(status: Int, code: String)

    static let missingObject = ObjectStoreFault.response(status: 404, code: "NoSuchKey")
    private static let inspectedBytes = 1_024
    private static let codeLength = 64

    /// Keeps only the error code, because the rest of the body can quote the request's credentials.
    init(_ reply: EgressReply) {
        let body = String(decoding: reply.body.prefix(Self.inspectedBytes), as: UTF8.self)
        let rest = body.firstRange(of: "<Code>").map { body[$0.upperBound...] } ?? ""
        let code = rest.prefix(Self.codeLength).prefix { $0.isLetter || $0.isNumber }
        self = .response(status: reply.status, code: String(code))
    }

    /// S3 returns these statuses in normal operation, and expects the client to repeat the request.
    var asksForRetry: Bool {
        guard case .response(let status, _) = self else { return false }
        return status == 500 || status == 503
    }

    var description: String {
        switch self {
        case .transport(let error): return Self.text(of: error)
        case .response(let status, let code):
            let text = code.isEmpty ? "HTTP \(status)" : "HTTP \(status) \(code)"
            return Self.remedies[code].map { "\(text); \($0)" } ?? text
        }
    }

    private static let remedies = [
        "AccessDenied": "allow the key to list the bucket, and to get, put and delete its objects",
        "AuthorizationHeaderMalformed": "check files.s3.region",
        "InvalidAccessKeyId": "check files.s3.access_key_id",
        "NoSuchBucket": "create the bucket, or correct files.s3.bucket",
        "PermanentRedirect": "set files.s3.endpoint to that of the bucket's region",
        "RequestTimeTooSkewed": "synchronize this node's clock",
        "SignatureDoesNotMatch": "check files.s3.secret_access_key",
    ]

    private static func text(of error: EgressError) -> String {
        switch error {
        case .policyDenied(let denial): "\(denial)"
        case .invalidRequest(let reason), .protocolViolation(let reason): reason
        case .resolution: "cannot resolve the host name"
        case .connect: "cannot connect"
        case .tls(let reason): "TLS failed: \(reason)"
        case .timeout: "the request timed out"
        case .tooLarge: "the response is too large"
        case .overloaded: "too many outbound requests are in flight"
        case .connectionLost: "the connection was lost"
        case .cancelled, .shutDown: "the request was cancelled"
        }
    }
}

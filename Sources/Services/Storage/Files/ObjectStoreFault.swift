import Egress

/// Why a request to the object store failed.
enum ObjectStoreFault: Error, Equatable, CustomStringConvertible {
    case transport(EgressError)
    case response(S3ErrorResponse)
    /// The store has acknowledged a write, and then returned other bytes or none.
    case notStored
    /// The response has a success status, but no working store would send it.
    case notFromStore

    /// Whether another attempt may succeed.
    var isTransient: Bool {
        switch self {
        case .notStored, .notFromStore: true
        case .response(let response): response.isTransient
        case .transport(let error):
            switch error {
            case .resolution, .connect, .tls, .timeout, .overloaded, .connectionLost, .protocolViolation: true
            case .policyDenied, .invalidRequest, .tooLarge, .cancelled, .shutDown: false
            }
        }
    }

    var description: String {
        switch self {
        case .transport(let error): return Self.text(of: error)
        case .notStored: return "the store acknowledged a write, but does not return its bytes"
        case .notFromStore: return "the response is not from an S3 store; check files.s3.endpoint and its proxy"
        case .response(let response):
            let text = response.code.isEmpty ? "HTTP \(response.status)" : "HTTP \(response.status) \(response.code)"
            return Self.remedies[response.code].map { "\(text); \($0)" } ?? text
        }
    }

    private static let remedies = [
        "AccessDenied": "allow the key to list the bucket, and to get, put and delete its objects",
        "AuthorizationHeaderMalformed": "check files.s3.region",
        "ExpiredToken": "renew the session token in files.s3.credentials_file",
        "InvalidAccessKeyId": "check files.s3.access_key_id or files.s3.credentials_file",
        "InvalidToken": "check the session token in files.s3.credentials_file",
        "NoSuchBucket": "create the bucket, or correct files.s3.bucket",
        "PermanentRedirect": "set files.s3.endpoint to that of the bucket's region",
        "RequestTimeTooSkewed": "synchronize this node's clock",
        "SignatureDoesNotMatch": "check files.s3.secret_access_key or files.s3.credentials_file",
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

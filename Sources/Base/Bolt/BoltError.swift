/// Why a request failed. No case contains the password.
public enum BoltError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The CA file cannot be used.
    case configuration(String)
    /// The name did not resolve, or the connection failed or was lost. A commit may have taken effect.
    case unavailable(String)
    case tls(String)
    /// The deadline passed, or the task was cancelled. A commit may have taken effect.
    case timeout
    /// All connections are in use. Nothing was sent.
    case busy
    /// The server's `FAILURE` message. The transaction was rolled back.
    case server(code: String, message: String)
    /// The server does not speak a supported version of Bolt, or exceeded a limit.
    case protocolViolation(String)

    public var description: String {
        switch self {
        case .configuration(let reason), .unavailable(let reason), .protocolViolation(let reason): reason
        case .tls(let reason): "TLS handshake failed: \(reason)"
        case .timeout: "the request timed out"
        case .busy: "all connections are in use"
        case .server(let code, let message): "\(message) (\(code))"
        }
    }
}

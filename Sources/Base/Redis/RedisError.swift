/// Why a Redis command or the client's configuration failed. No case contains the password.
public enum RedisError: Error, Sendable, Hashable, CustomStringConvertible {
    case invalidConfiguration(String)
    /// The circuit breaker is open, so nothing was sent.
    case unavailable
    /// Too many commands are waiting for replies, so nothing was sent.
    case overloaded
    case timeout
    case connection(String)
    /// The server rejected the credentials. Holds its error code.
    case authentication(String)
    /// The server sent something other than a valid reply to a pending command.
    case invalidReply(String)
    /// An error reply.
    case server(String)

    public var description: String {
        switch self {
        case .invalidConfiguration(let text), .connection(let text): text
        case .unavailable: "the circuit breaker is open"
        case .overloaded: "too many commands are waiting for replies"
        case .timeout: "the server did not reply in time"
        case .authentication(let code): "authentication failed (\(code)); check the user and password in the URL"
        case .invalidReply(let text): "invalid reply: \(text)"
        case .server(let text): "the server returned an error: \(text)"
        }
    }
}

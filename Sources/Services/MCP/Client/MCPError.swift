public enum MCPError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The request was not sent. `mayPass`: it may be possible later.
    case notSent(String, mayPass: Bool)
    /// The request may have arrived, and there is no response.
    case noResponse(String)
    /// The server has dropped the session, or its process has exited.
    case sessionLost(String, mayHaveRun: Bool)
    /// An HTTP error without a JSON-RPC error in its body.
    case status(Int)
    case remote(code: Int64, message: String, supportedVersions: [String])
    case invalidResponse(String)
    /// The server runs as many processes as it may.
    case busy
    case cancelled

    public var description: String {
        switch self {
        case .notSent(let reason, _), .noResponse(let reason), .invalidResponse(let reason): reason
        case .sessionLost(let reason, _): reason
        case .status(let status) where status == 401 || status == 403: "HTTP \(status); check the server's credentials"
        case .status(let status) where (300..<400).contains(status):
            "HTTP \(status); redirects are not followed, so register the final URL"
        case .status(405):
            "HTTP 405; the HTTP+SSE transport is not supported, so register the Streamable HTTP URL, often /mcp"
        case .status(let status): "HTTP \(status)"
        case .remote(let code, let message, _): "error \(code): \(message)"
        case .busy: "all of its processes are in use"
        case .cancelled: "cancelled"
        }
    }

    /// Whether the server may have run the request without reporting its outcome.
    var mayHaveRun: Bool {
        switch self {
        case .sessionLost(_, let mayHaveRun): mayHaveRun
        case .status(let status): status >= 500
        case .noResponse, .invalidResponse, .cancelled: true
        case .notSent, .remote, .busy: false
        }
    }

    var mayPass: Bool {
        switch self {
        case .notSent(_, let mayPass): mayPass
        case .status(let status): status >= 500 || status == 408 || status == 429
        case .noResponse, .sessionLost, .busy: true
        case .remote, .invalidResponse, .cancelled: false
        }
    }
}

/// What an error says to whoever must decide what to do next.
///
/// The first six can be asked for by name as a fault's `body`. The same status may carry several of them: a 429 any of
/// the first four.
enum Meaning: String, CaseIterable {
    /// Too many requests or tokens in a time.
    case rate
    /// The account is empty.
    case quota
    /// Too many requests at once.
    case concurrency
    /// The vendor has no room for anybody.
    case capacity
    /// The prompt is longer than the model can read.
    case context
    /// The content is not allowed.
    case policy
    case key
    case request
    case path
    case size
    case server

    static let named: [Meaning] = [.rate, .quota, .concurrency, .capacity, .context, .policy]

    /// What a status says where nothing else was asked for.
    init(status: Int) {
        switch status {
        case 401, 403: self = .key
        case 402: self = .quota
        case 404, 405: self = .path
        case 413: self = .size
        case 429: self = .rate
        case 498, 503, 529: self = .capacity
        case 500...: self = .server
        default: self = .request
        }
    }

    /// OpenAI's codes and words, which others took over in part.
    var common: ErrorCode {
        switch self {
        case .rate: ErrorCode("requests", "rate_limit_exceeded", "Rate limit reached. Please try again later.")
        case .quota:
            ErrorCode("insufficient_quota", "insufficient_quota", "You exceeded your current quota, check your plan.")
        case .concurrency: ErrorCode("requests", "concurrency_limit_exceeded", "Too many concurrent requests.")
        case .capacity: ErrorCode("server_error", "engine_overloaded", "The engine is currently overloaded.")
        case .context:
            ErrorCode(
                "invalid_request_error", "context_length_exceeded",
                "This model's maximum context length is 128000 tokens. Please reduce the length of the messages.")
        case .policy:
            ErrorCode("invalid_request_error", "content_policy_violation", "Rejected by the content policy.")
        case .key: ErrorCode("invalid_request_error", "invalid_api_key", "Incorrect API key provided.")
        case .request: ErrorCode("invalid_request_error", "invalid_request", "The request is invalid.")
        case .path: ErrorCode("invalid_request_error", "unknown_url", "Unknown request URL.")
        case .size: ErrorCode("invalid_request_error", "request_too_large", "The request is too large.")
        case .server: ErrorCode("server_error", "internal_error", "The server had an error.")
        }
    }
}

struct ErrorCode {
    var type: String
    var code: String
    var message: String

    init(_ type: String, _ code: String, _ message: String) {
        self.type = type
        self.code = code
        self.message = message
    }
}

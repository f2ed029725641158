import NIOHTTP1

/// The five ways in which AI providers are spoken to.
enum Dialect {
    case openAI, gemini, cohere, anthropic, ollama

    /// The key in the header that the dialect has for it.
    func key(in headers: HTTPHeaders) -> String? {
        switch self {
        case .openAI, .cohere, .ollama:
            guard let value = headers.first(name: "authorization"), value.hasPrefix("Bearer ") else { return nil }
            return String(value.dropFirst("Bearer ".count))
        case .gemini: return headers.first(name: "x-goog-api-key")
        case .anthropic: return headers.first(name: "x-api-key")
        }
    }
}

/// What a path asks for.
struct Route {
    let dialect: Dialect
    var isEmbedding = false
    /// Of the path, where it stands there.
    var model = ""
    /// By the path, where it says so.
    var isStreamed = false

    /// - Parameter path: after the provider's name, without a query. Nil if no dialect has it.
    init?(_ path: String) {
        if path.hasSuffix("/chat/completions") {
            dialect = .openAI
        } else if path.hasSuffix("/embeddings") {
            (dialect, isEmbedding) = (.openAI, true)
        } else if path.hasSuffix("/messages") {
            dialect = .anthropic
        } else if path == "/v2/chat" || path == "/v2/embed" {
            (dialect, isEmbedding) = (.cohere, path == "/v2/embed")
        } else if path == "/api/chat" || path == "/api/embed" {
            (dialect, isEmbedding) = (.ollama, path == "/api/embed")
        } else {
            let parts = path.split(separator: "/").last?.split(separator: ":") ?? []
            guard parts.count == 2, path.hasSuffix("/models/\(parts[0]):\(parts[1])") else { return nil }
            dialect = .gemini
            model = String(parts[0])
            switch parts[1] {
            case "generateContent": break
            case "streamGenerateContent": isStreamed = true
            case "embedContent", "batchEmbedContents": isEmbedding = true
            default: return nil
            }
        }
    }
}

import NIOCore
import NIOHTTP1

/// What a request asks for, if it is one that the vendor takes.
enum Inquiry {
    /// `asEvents` is false for Gemini's streams without `alt=sse`.
    case chat(Question, asEvents: Bool)
    case embeddings(Answer)
    case refused(Refusal)

    init(_ request: Request, _ route: Route?, _ vendor: Vendor, provider: String) {
        do throws(Refusal) {
            self = try Inquiry.read(request, route, vendor, provider: provider)
        } catch {
            self = .refused(error)
        }
    }

    var model: String {
        guard case .chat(let question, _) = self else { return "" }
        return question.model
    }

    var isStreamed: Bool {
        guard case .chat(let question, _) = self else { return false }
        return question.isStreamed
    }

    private static func read(
        _ request: Request, _ route: Route?, _ vendor: Vendor, provider: String
    ) throws(Refusal) -> Inquiry {
        guard !request.isTooLong else { throw Refusal(status: 413, meaning: .size) }
        guard let route, request.head.method == .POST, !route.isEmbedding || vendor.hasEmbeddings else {
            throw Refusal(status: 404, meaning: .path)
        }
        guard let body = JSONReader.read(request.body), case .object = body else {
            throw Refusal(status: 400, meaning: .request, message: "The body is not a JSON object.")
        }
        try VendorRule.check(body, vendor: provider, route: route)
        if route.isEmbedding {
            switch route.dialect {
            case .openAI, .anthropic: return .embeddings(try OpenAIDialect.embeddings(body))
            case .gemini: return .embeddings(try GeminiDialect.embeddings(body, route))
            case .cohere: return .embeddings(try CohereDialect.embeddings(body))
            case .ollama: return .embeddings(try OllamaDialect.embeddings(body))
            }
        }
        let question =
            switch route.dialect {
            case .openAI: try OpenAIDialect.question(body)
            case .gemini: try GeminiDialect.question(body, route)
            case .cohere: try CohereDialect.question(body)
            case .anthropic: try AnthropicDialect.question(body, request.head.headers)
            case .ollama: try OllamaDialect.question(body)
            }
        return .chat(question, asEvents: route.dialect != .gemini || request.head.uri.contains("alt=sse"))
    }
}

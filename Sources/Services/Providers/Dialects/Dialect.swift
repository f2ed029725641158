/// A wire format. This is the list of them; ``WireDialect`` says what each can do.
public enum Dialect: String, Sendable, Hashable, CaseIterable {
    /// OpenAI's chat completions, spoken by most providers and local servers.
    case openAIChat = "openai"
    case geminiContent = "gemini"
    /// Version 2.
    case cohereChat = "cohere"
    case anthropicMessages = "anthropic"
    /// Ollama's own `/api/chat`.
    case ollamaChat = "ollama"
    /// OpenAI's Responses API, without stored state.
    case openAIResponses = "openai_responses"

    /// The most specific `tool_choice` that the wire format can express.
    var toolChoice: ToolChoiceSupport {
        switch self {
        case .openAIChat, .geminiContent, .anthropicMessages, .openAIResponses: .named
        case .cohereChat: .required
        case .ollamaChat: .automatic
        }
    }

    /// The vendor's limit on the inputs of one call.
    var embeddingBatch: Int? {
        switch self {
        case .geminiContent: 100
        case .cohereChat: 96
        case .openAIChat, .anthropicMessages, .ollamaChat, .openAIResponses: nil
        }
    }

    /// Whether an image can be given by an http(s) URL.
    var fetchesImages: Bool { self != .geminiContent && self != .ollamaChat }

    /// Nil where it depends on the server: OpenAI takes a `file` part, and most servers with its dialect do not.
    var readsPDFs: Bool? {
        switch self {
        case .anthropicMessages, .geminiContent, .openAIResponses: true
        case .openAIChat: nil
        case .cohereChat, .ollamaChat: false
        }
    }

    /// The types of images that the vendor documents.
    var imageTypes: Set<String> {
        let common: Set<String> = ["image/jpeg", "image/png", "image/webp"]
        switch self {
        case .openAIChat, .openAIResponses, .anthropicMessages, .cohereChat: return common.union(["image/gif"])
        case .geminiContent: return common.union(["image/heic", "image/heif"])
        case .ollamaChat: return common
        }
    }

    var wire: any WireDialect.Type {
        switch self {
        case .openAIChat: OpenAIChat.self
        case .geminiContent: GeminiContent.self
        case .cohereChat: CohereChat.self
        case .anthropicMessages: AnthropicMessages.self
        case .ollamaChat: OllamaChat.self
        case .openAIResponses: OpenAIResponses.self
        }
    }
}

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

    var readsPDFs: Bool { self == .anthropicMessages || self == .geminiContent || self == .openAIResponses }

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

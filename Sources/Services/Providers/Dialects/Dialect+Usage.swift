import JSON

extension Dialect {
    /// The token counts of a whole response whose content cannot be read.
    func usage(in response: JSONValue) -> TokenUsage? {
        switch self {
        case .openAIChat: OpenAIChat.usage(in: response)
        case .openAIResponses:
            OpenAIResponses.usage(in: response, tier: ServiceTier(response["service_tier"]?.stringValue))
        case .anthropicMessages: response["usage"].flatMap { AnthropicMessages.usage($0) }
        case .geminiContent: response["usageMetadata"].flatMap(GeminiContent.usage)
        case .cohereChat: CohereChat.usage(response["usage"])
        case .ollamaChat: OllamaChat.usage(response)
        }
    }
}

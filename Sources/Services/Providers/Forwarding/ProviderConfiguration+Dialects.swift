import Egress
import JSON

extension ProviderConfiguration {
    /// The maximum of Anthropic's current models. An older one names its own in a rejection.
    private static let claudeOutputTokens = 128_000
    /// Assumed where nothing is known about the model.
    static let assumedOutputTokens = 32_768

    /// The limit for a request without one. Anthropic's dialect requires it.
    var defaultOutputTokens: Int? {
        guard self.maximumOutputTokens == nil, self.dialect == .anthropicMessages else {
            return self.maximumOutputTokens
        }
        return self.model.contains("claude") ? Self.claudeOutputTokens : Self.assumedOutputTokens
    }

    func speaks(_ other: Dialect) -> Bool {
        self.dialect == other || other == .openAIResponses && self.urls.responses != nil
    }

    /// Returns this provider with its own endpoint for an operation, or nil if it has none.
    func withEndpoint(for operation: OriginalRequest.Operation) -> ProviderConfiguration? {
        switch operation {
        case .chat: self
        case .completion: self.urls.completions.map { addressed(to: $0, in: .openAIChat) }
        case .compaction: self.urls.compaction.map { addressed(to: $0, in: .openAIResponses) }
        }
    }

    /// Returns this provider with the Responses dialect, if it has both and the request gains from that one.
    func withResponsesDialect(for request: ChatRequest) -> ProviderConfiguration? {
        guard let url = self.urls.responses else { return nil }
        var losesReasoning = !request.tools.isEmpty && self.quirks.reasoningEffortWithTools != nil
        if let original = request.original, original.dialect == .openAIChat {
            let effort = original.body["reasoning_effort"]?.stringValue ?? self.quirks.reasoningEffortWithTools
            losesReasoning =
                losesReasoning && effort != self.quirks.reasoningEffortWithTools && original.essentialParameters.isEmpty
        }
        guard losesReasoning || request.original?.dialect == .openAIResponses else { return nil }
        return addressed(to: url, in: .openAIResponses)
    }

    private func addressed(to url: EgressURL, in dialect: Dialect) -> ProviderConfiguration {
        var provider = self
        provider.update { fields in
            fields.dialect = dialect
            fields.urls = ProviderURLs(chat: url, chatStream: url, embeddings: nil)
        }
        return provider
    }
}

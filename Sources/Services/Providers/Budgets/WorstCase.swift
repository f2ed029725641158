import JSON

/// What bounds the length of a response.
enum OutputLimit: Sendable {
    case tokens(Int)
    /// The length of an agent's answer, to which the model's reasoning is added.
    case answer(Int)
    case unlimited

    /// Assumed for a model that declares no maximum.
    private static let longestResponse = 128_000

    init(_ request: ChatRequest) {
        self = request.maximumOutputTokens.map(Self.tokens) ?? request.answerTokens.map(Self.answer) ?? .unlimited
    }

    func tokens(at provider: ProviderConfiguration) -> Int {
        let longest =
            switch self {
            case .tokens(let count): count
            case .answer(let count):
                count + (provider.quirks.reasoningTokens ?? ProviderConfiguration.assumedOutputTokens)
            case .unlimited: provider.defaultOutputTokens ?? Self.longestResponse
            }
        return min(longest, provider.maximumOutputTokens ?? .max, provider.contextTokens ?? .max)
    }
}

extension TokenUsage {
    /// What a provider adds to a prompt for roles and separators.
    private static let framingTokens = 16

    /// The most that a call with this estimate uses. The margin on the input covers dense text or a cache write.
    func worstCase(output: Int) -> TokenUsage {
        let dense = input * ChatRequest.bytesPerToken / ChatRequest.bytesPerDenseToken
        var worst = TokenUsage(input: dense + Self.framingTokens, output: output)
        worst.tier = tier
        return worst
    }
}

extension RoutedCall {
    func worstCase(at provider: ProviderConfiguration) -> TokenUsage {
        estimate.worstCase(output: kind == .embeddings ? 0 : outputLimit.tokens(at: provider))
    }
}

extension ChatRequest {
    /// The service tier that the client asks for, if it costs more. A provider may ignore the request for a discount.
    var requestedTier: ServiceTier? {
        guard let body = original?.body else { return nil }
        let names = [body["speed"]?.stringValue, body["service_tier"]?.stringValue].compactMap { $0 }
        return names.compactMap { ServiceTier($0) }.first { $0 != .flex }
    }
}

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
    /// What a provider adds to a message for roles and separators.
    fileprivate static let framingTokens = 16

    /// The most that a call with this estimate uses.
    /// - Parameter inputLimit: nil for plain text, which has at most one token per byte.
    func worstCase(inputLimit: Int? = nil, output: Int) -> TokenUsage {
        var worst = TokenUsage(
            input: inputLimit ?? input * ChatRequest.bytesPerToken + Self.framingTokens, output: output)
        worst.tier = tier
        return worst
    }
}

extension RoutedCall {
    func worstCase(at provider: ProviderConfiguration) -> TokenUsage {
        estimate.worstCase(
            inputLimit: inputLimit?(provider), output: kind == .embeddings ? 0 : outputLimit.tokens(at: provider))
    }
}

extension ChatRequest {
    /// Assumed for a model that declares no context size.
    private static let longestContext = 1_000_000
    /// Some small models count this much for an image, so that it costs what it does at a large one.
    private static let mostTokensPerImage = 50_000
    /// The instructions that a vendor adds to a request with tools.
    private static let toolInstructionTokens = 2_000
    /// A vendor's own tools run in a loop, and each round reads the context again.
    private static let vendorToolRounds = 10

    /// The most input tokens that the provider can count. The size of a document says nothing about its tokens.
    func inputLimit(at provider: ProviderConfiguration) -> Int {
        let context = provider.contextTokens ?? Self.longestContext
        if let original {
            let policy = ForwardingPolicy(provider)
            if policy.forwardsVendorTools(of: original) { return context * Self.vendorToolRounds }
            if policy.forwardsStoredInput(of: original) { return context }
        }
        let images = images
        guard fileCount == images.count else { return context }
        // A forwarded request also has blocks that no message represents, such as encrypted reasoning.
        let forwardedBytes = images.reduce(original?.source.count ?? 0) { $0 - $1.url.utf8.count }
        let text = max(promptBytes + messages.count * TokenUsage.framingTokens, forwardedBytes)
        let hasTools = !tools.isEmpty || original?.body["tools"] != nil
        return min(context, text + images.count * Self.mostTokensPerImage + (hasTools ? Self.toolInstructionTokens : 0))
    }

    /// The service tier that the client asks for, if it costs more. A provider may ignore the request for a discount.
    var requestedTier: ServiceTier? {
        guard let body = original?.body else { return nil }
        let names = [body["speed"]?.stringValue, body["service_tier"]?.stringValue].compactMap { $0 }
        return names.compactMap { ServiceTier($0) }.first { $0 != .flex }
    }
}

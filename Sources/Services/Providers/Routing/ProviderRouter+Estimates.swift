/// What a call will cost at one provider.
public struct CostEstimate: Sendable {
    /// The amount that `RoutingOptions.maximumCost` is compared with.
    public let expected: MicroUSD
    /// The amount if the response is as long as it can be.
    public let worstCase: MicroUSD
}

extension ProviderRouter {

    /// One estimate for each provider that the options allow.
    public func estimatedCosts(of request: ChatRequest, _ options: RoutingOptions) -> [CostEstimate] {
        let usage = estimatedUsage(of: request)
        return providers(allowedBy: options).map { provider in
            let price = provider.price(of: .unary)
            let longest = usage.worstCase(
                inputLimit: request.inputLimit(at: provider), output: OutputLimit(request).tokens(at: provider))
            return CostEstimate(expected: price.cost(of: usage), worstCase: price.cost(of: longest))
        }
    }

    /// One estimate for each provider that the options allow.
    public func estimatedCosts(of request: EmbeddingRequest, _ options: RoutingOptions) -> [CostEstimate] {
        let usage = TokenUsage(input: request.tokenCounts.reduce(0, +), output: 0)
        return providers.filter { options.providers?.contains($0.id) ?? true }.map { provider in
            let price = provider.price(of: .embeddings)
            return CostEstimate(expected: price.cost(of: usage), worstCase: price.cost(of: usage.worstCase(output: 0)))
        }
    }

    /// Limits the response to what `limit` pays for at this provider.
    func affordable(
        _ request: ChatRequest, at provider: ProviderConfiguration, within limit: MicroUSD?
    ) -> ChatRequest {
        guard let limit, request.maximumOutputTokens == nil else { return request }
        let price = provider.price(of: .unary)
        let input = request.estimatedTokens
        let longest = provider.defaultOutputTokens ?? ProviderConfiguration.assumedOutputTokens
        let lowest = price.cost(of: TokenUsage(input: input, output: 0))
        let highest = price.cost(of: TokenUsage(input: input, output: longest))
        guard highest > limit, highest > lowest else { return request }
        let share = Double(limit.amount - lowest.amount) / Double(highest.amount - lowest.amount)
        var limited = request
        limited.affordableTokens = Int(Double(longest) * max(0, share))
        return limited
    }

    func estimatedUsage(of request: ChatRequest) -> TokenUsage {
        let output = request.maximumOutputTokens ?? request.answerTokens ?? limits.estimatedOutputTokens
        var usage = TokenUsage(input: request.estimatedTokens, output: output)
        usage.tier = request.requestedTier
        return usage
    }

    /// The allowed providers that may get content which cannot be redacted, in the order of the options.
    public func providersOfOpaqueContent(_ options: RoutingOptions) -> [ProviderID] {
        (options.providers ?? providers.map(\.id)).filter(hooks.acceptsOpaqueContent)
    }

    /// Each allowed provider, configured for the chat model that the options choose.
    public func providers(allowedBy options: RoutingOptions) -> [ProviderConfiguration] {
        providers.compactMap { options.providers?.contains($0.id) ?? true ? $0.serving(options.models[$0.id]) : nil }
    }
}

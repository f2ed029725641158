/// What a call will cost, by the estimate that `RoutingOptions.maximumCost` is compared with.
extension ProviderRouter {
    /// One amount for each provider that the options allow.
    public func estimatedCosts(of request: ChatRequest, _ options: RoutingOptions) -> [MicroUSD] {
        let usage = estimatedUsage(of: request)
        return providers(allowedBy: options).map { $0.price(of: .unary).cost(of: usage) }
    }

    /// One amount for each provider that the options allow.
    public func estimatedCosts(of request: EmbeddingRequest, _ options: RoutingOptions) -> [MicroUSD] {
        let usage = TokenUsage(input: request.tokenCounts.reduce(0, +), output: 0)
        return providers(allowedBy: options).map { $0.price(of: .embeddings).cost(of: usage) }
    }

    func estimatedUsage(of request: ChatRequest) -> TokenUsage {
        let output = request.maximumOutputTokens ?? request.answerTokens ?? limits.estimatedOutputTokens
        return TokenUsage(input: request.estimatedTokens, output: output)
    }

    private func providers(allowedBy options: RoutingOptions) -> [ProviderConfiguration] {
        providers.filter { options.providers?.contains($0.id) ?? true }
    }
}

import Egress
import FoundationEssentials
import Synchronization

extension ProviderRouter {
    /// Vectors from the first provider that returns them. A large request is split into batches, each routed and booked
    /// by itself; all batches use the model that served the first.
    public func embed(
        _ request: EmbeddingRequest, _ options: RoutingOptions
    ) async throws(RoutingError) -> RoutedAnswer<Embeddings> {
        guard (1...limits.embeddingInputs).contains(request.count) else {
            throw .invalidRequest("a request must have 1 to \(limits.embeddingInputs) inputs")
        }
        guard request.inputs.reduce(0, { $0 + $1.utf8.count }) <= limits.promptBytes else {
            throw .invalidRequest("the inputs are longer than \(limits.promptBytes) bytes")
        }
        var options = options
        let end = ContinuousClock.now + options.budget
        let allowed = providers.filter { $0.embeddingModel != nil && options.providers?.contains($0.id) ?? true }
        let size = allowed.map(\.quirks.embeddingBatch).reduce(limits.embeddingBatch, min)
        let batches = request.batches(inputs: size, tokens: limits.embeddingBatchTokens)
        var whole = try await embed(batch: batches[0], options)
        let model = allowed.first { $0.id == whole.provider }?.embeddingModel
        options.providers = allowed.filter { $0.embeddingModel == model }.map(\.id)
        options.preferred = whole.provider
        let maximumCost = options.maximumCost
        for batch in batches.dropFirst() {
            options.budget = end - .now
            options.maximumCost = maximumCost.map { $0 - whole.cost }
            let part = try await embed(batch: batch, options)
            whole.value.vectors += part.value.vectors
            whole.value.usage = part.value.usage.flatMap { more in whole.value.usage.map { $0 + more } }
            whole.attempts += part.attempts
            whole.changes.isRedacted = whole.changes.isRedacted || part.changes.isRedacted
        }
        return whole
    }

    private func embed(
        batch: EmbeddingRequest, _ options: RoutingOptions
    ) async throws(RoutingError) -> RoutedAnswer<Embeddings> {
        let estimate = TokenUsage(input: batch.tokenCounts.reduce(0, +), output: 0)
        var call = RoutedCall(options: options, kind: .embeddings, estimate: estimate)
        if !batch.tokens.isEmpty {
            let able = providers.filter { $0.quirks.takesEmbeddingTokens && hooks.acceptsOpaqueContent($0.id) }
            try restrict(&call, to: able, "token arrays; send the texts")
        }
        let won = try await route(call) { provider, key, deadlines, _ in
            await self.ask(batch, provider, key, deadlines)
        }
        finish(won, .succeeded, won.record, options)
        return RoutedAnswer(value: won.value, provider: won.provider.id, attempts: won.attempts, changes: won.changes)
    }

    func ask(
        _ batch: EmbeddingRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines
    ) async -> ProviderCall.Answer<Embeddings> {
        var sent = batch
        var answer = await exchange { () throws(ProviderFailure) in
            // The privacy policy applies to these texts as it does to messages.
            let messages = ChatRequest(batch.inputs.map { ChatMessage(.user, $0) })
            sent.inputs = try hooks.outgoing(messages, provider.id).messages.map(\.text)
            return try ProviderCall.embeddings(sent, to: provider, key: key, deadlines: deadlines, limits: limits)
        } read: {
            ProviderCall.embeddings($0, of: batch.count, from: provider, key: key, limits: limits, now: Date())
        }
        answer.changes.isRedacted = sent.inputs != batch.inputs
        if case .success = answer.result, answer.usage?.input ?? 0 == 0 {
            answer.usage = .estimate(input: batch.tokenCounts.reduce(0, +), output: 0)
        }
        return answer
    }
}

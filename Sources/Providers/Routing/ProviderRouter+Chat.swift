import Egress
import FoundationEssentials
import JSON
import Synchronization

extension ProviderRouter {
    /// A whole answer from the first provider that gives one.
    public func complete(
        _ request: ChatRequest, _ options: RoutingOptions
    ) async throws(RoutingError) -> RoutedAnswer<ChatCompletion> {
        try check(request)
        let key = { ResponseCache.Key(account: options.account, request: request, providers: options.providers ?? []) }
        if let age = options.cacheLifetime {
            let kept = state.withLock { $0.cache.answer(to: key(), notOlderThan: age, at: .now) }
            hooks.observe(.cacheLookup(isHit: kept != nil))
            if let kept { return RoutedAnswer(value: kept.completion, provider: kept.provider, attempts: []) }
        }
        let call = call(request, options, .unary)
        // The next provider may write to the end what our own limit has cut; if none does, a part is better than nothing.
        let cut = Mutex<RoutedAnswer<ChatCompletion>?>(nil)
        let won: Won<ChatCompletion>
        do throws(RoutingError) {
            won = try await route(call) { provider, key, deadlines -> ProviderCall.Answer<ChatCompletion> in
                var answer = await self.ask(request, provider, key, deadlines)
                guard case .success(let completion) = answer.result else { return answer }
                if answer.usage == nil {
                    answer.usage = Self.estimate(call, receivedBytes: completion.events.reduce(0) { $0 + $1.textBytes })
                }
                if completion.finish == .length, request.maximumOutputTokens == nil, provider.limitsAnswers {
                    cut.withLock { $0 = RoutedAnswer(value: completion, provider: provider.id, attempts: []) }
                    answer.result = .failure(
                        .retryable(.partialAnswer, "the response was truncated at the configured token limit"))
                }
                return answer
            }
        } catch {
            guard !Task.isCancelled, var part = cut.withLock({ $0 }) else { throw error }
            part.attempts = error.attempts
            return part
        }
        finish(won, .succeeded, won.usage, for: options.account)
        if let lifetime = options.cacheLifetime {
            let entry = ResponseCache.Entry(
                completion: won.value, provider: won.provider.id, made: .now, end: .now + lifetime)
            state.withLock { $0.cache.insert(entry, for: key()) }
        }
        return RoutedAnswer(value: won.value, provider: won.provider.id, attempts: won.attempts)
    }

    /// An answer as it is written. Returns with its first word: until then another provider can take over, and afterwards none
    /// does, so that no answer is made of two.
    public func stream(_ request: ChatRequest, _ options: RoutingOptions) async throws(RoutingError) -> RoutedStream {
        try check(request)
        let call = call(request, options, .stream)
        let won = try await route(call) { provider, key, deadlines in
            await self.open(request, provider, key, deadlines, until: call.end)
        }
        state.withLock { $0.board.received(won.pass, at: .now) }
        return RoutedStream(
            provider: won.provider.id, model: won.provider.model, attempts: won.attempts,
            stream: won.value
        ) { [weak self] ending, usage, receivedBytes in
            // Who leaves before the provider has counted pays for what came, and for what was asked.
            let estimate = Self.estimate(call, receivedBytes: receivedBytes)
            self?.finish(won, ending, usage ?? estimate, for: options.account)
            var outcome = ProviderAttempt.Outcome.completed
            if case .failed(let failure) = ending {
                outcome = .failed(failure)
                // The request was good enough for the first word.
                if failure.isFaultOfProvider { self?.count([won.pass]) }
            }
            self?.hooks.observe(
                .attempt(
                    ProviderAttempt(
                        provider: won.provider.id, model: won.provider.model, outcome: outcome,
                        elapsed: .now - won.pass.start)))
        }
    }

    /// Vectors from the first provider that gives them. Another provider's model has other vectors: who compares them names one
    /// provider in the options.
    public func embed(
        _ request: EmbeddingRequest, _ options: RoutingOptions
    ) async throws(RoutingError) -> RoutedAnswer<Embeddings> {
        guard (1...limits.embeddingInputs).contains(request.inputs.count) else {
            throw .invalidRequest("a request must have 1 to \(limits.embeddingInputs) inputs")
        }
        let bytes = request.inputs.reduce(0) { $0 + $1.utf8.count }
        guard bytes <= limits.promptBytes else {
            throw .invalidRequest("the inputs are longer than \(limits.promptBytes) bytes")
        }
        let estimate = TokenUsage(input: bytes / Self.bytesPerToken, output: 0)
        let call = RoutedCall(options: options, kind: .embeddings, estimate: estimate)
        let won = try await route(call) { provider, key, deadlines in
            await self.exchange(provider, key) { () throws(ProviderFailure) in
                // What may not leave as a message may not leave as a text either.
                let messages = ChatRequest(request.inputs.map { ChatMessage(.user, $0) })
                let inputs = try self.hooks.outgoing(messages, provider.id).messages.map(\.text)
                return try ProviderCall.embeddings(
                    EmbeddingRequest(inputs, dimensions: request.dimensions), to: provider, key: key,
                    deadlines: deadlines,
                    limits: self.limits)
            } read: {
                ProviderCall.embeddings(
                    $0, of: request.inputs.count, from: provider, key: key, limits: self.limits, now: Date())
            }
        }
        finish(won, .succeeded, won.usage, for: options.account)
        return RoutedAnswer(value: won.value, provider: won.provider.id, attempts: won.attempts)
    }

    /// An answer is over for which its request has waited.
    private func finish<Value>(
        _ won: Won<Value>, _ ending: ProviderGate.Ending, _ usage: TokenUsage?, for account: SpendingAccount
    ) {
        finish(won.pass, ending, usage, of: won.provider, for: account)
        release(won.reserved, of: account)
    }

    // MARK: One call

    private func ask(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines
    ) async -> ProviderCall.Answer<ChatCompletion> {
        await exchange(provider, key) { () throws(ProviderFailure) in
            try ProviderCall.chat(
                try self.hooks.outgoing(request, provider.id), to: provider, key: key, isStream: false,
                deadlines: deadlines, limits: self.limits)
        } read: {
            ProviderCall.completion(
                $0, from: provider, key: key, mayBeEmpty: request.mayHaveEmptyAnswer, limits: self.limits, now: Date())
        }
    }

    private func exchange<Value>(
        _ provider: ProviderConfiguration, _ key: ProviderKey?,
        _ make: () throws(ProviderFailure) -> EgressRequest, read: (EgressReply) -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        do throws(ProviderFailure) {
            let request = try make()
            do throws(EgressError) {
                return read(try await client.collect(request))
            } catch {
                throw ProviderFailure(error)
            }
        } catch {
            return ProviderCall.Answer(result: .failure(error), usage: nil)
        }
    }

    /// A stream that has begun to answer.
    private func open(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines,
        until end: ContinuousClock.Instant
    ) async -> ProviderCall.Answer<OpenStream> {
        do throws(ProviderFailure) {
            let call = try ProviderCall.chat(
                try hooks.outgoing(request, provider.id), to: provider, key: key, isStream: true, deadlines: deadlines,
                limits: limits)
            let stream = try await OpenStream.open(
                call, provider, key, mayBeEmpty: request.mayHaveEmptyAnswer, client: client, limits: limits,
                until: end)
            return ProviderCall.Answer(result: .success(stream), usage: nil)
        } catch {
            return ProviderCall.Answer(result: .failure(error), usage: nil)
        }
    }

    // MARK: Before the calls

    private func call(_ request: ChatRequest, _ options: RoutingOptions, _ kind: ProviderGate.CallKind) -> RoutedCall {
        let output = request.maximumOutputTokens ?? limits.estimatedOutputTokens
        let estimate = TokenUsage(input: request.promptBytes / Self.bytesPerToken, output: output)
        return RoutedCall(options: options, kind: kind, estimate: estimate)
    }

    /// Where the provider does not say.
    private static func estimate(_ call: RoutedCall, receivedBytes: Int) -> TokenUsage {
        TokenUsage(input: call.estimate.input, output: receivedBytes / bytesPerToken)
    }

    /// Of English text; others have more tokens, which the providers' own counts tell afterwards.
    private static let bytesPerToken = 4

    private func check(_ request: ChatRequest) throws(RoutingError) {
        guard !request.messages.isEmpty, request.messages.count <= limits.messages else {
            throw .invalidRequest("a request must have 1 to \(limits.messages) messages")
        }
        guard request.promptBytes <= limits.promptBytes else {
            throw .invalidRequest("the messages are longer than \(limits.promptBytes) bytes")
        }
        guard request.tools.count <= limits.toolDefinitions else {
            throw .invalidRequest("more than \(limits.toolDefinitions) tools")
        }
        guard request.stop.count <= limits.stopSequences else {
            throw .invalidRequest("more than \(limits.stopSequences) stop sequences")
        }
        if let tokens = request.maximumOutputTokens, !(1...limits.outputTokens).contains(tokens) {
            throw .invalidRequest("the output token limit must be 1 to \(limits.outputTokens)")
        }
        if let temperature = request.temperature, !(0...2).contains(temperature) {
            throw .invalidRequest("temperature must be 0 to 2")
        }
        if let topP = request.topP, !(0...1).contains(topP) { throw .invalidRequest("top_p must be 0 to 1") }
    }
}

extension ChatRequest {
    /// The first word may be one at which the model shall stop; and after a tool's result there may be nothing to add.
    var mayHaveEmptyAnswer: Bool { !stop.isEmpty || messages.last?.role == .tool }

    /// Of everything that the model reads.
    var promptBytes: Int {
        messages.reduce(schemaBytes) { sum, message in
            message.toolCalls.reduce(sum + message.text.utf8.count + (message.reasoning?.utf8.count ?? 0)) {
                $0 + $1.arguments.utf8.count
            }
        }
    }

    /// Of the tools, and of the form that the answer shall have.
    var schemaBytes: Int {
        var bytes = tools.reduce(0) { sum, tool in
            sum + tool.name.utf8.count + tool.description.utf8.count + tool.parameters.written().count
        }
        if case .jsonSchema(_, let schema, _) = format { bytes += schema.written().count }
        return bytes
    }
}

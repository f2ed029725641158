import Synchronization
import Telemetry

extension ProviderRouter {
    /// A whole answer from the first provider that gives one.
    /// - Parameter fit: returns the request for a provider with this context size, in tokens.
    public func complete(
        _ request: ChatRequest, _ options: RoutingOptions, fit: (@Sendable (Int) -> ChatRequest)? = nil
    ) async throws(RoutingError) -> RoutedAnswer<ChatCompletion> {
        try check(request)
        let slot = options.cacheLifetime.map { lifetime in
            state.withLock { $0.cache }.slot(
                for: request, options, providers: permittedProviders(options), lifetime: lifetime)
        }
        if let slot {
            let kept = await slot.read(at: .system())
            hooks.observe(.cacheLookup(isHit: kept != nil))
            if var kept {
                book(cached: kept, options)
                if kept.changes.isRedacted {
                    kept.changes.redactedValues =
                        redacted(request, for: kept.provider, asForwarded: kept.changes.isForwarded)?.redactedValues
                        ?? [:]
                }
                return RoutedAnswer(
                    value: kept.completion, provider: kept.provider, attempts: [], changes: kept.changes)
            }
        }
        let call = try call(request, options, .unary)
        // The next provider may write to the end what our own limit has cut; if none does, a part is better than nothing.
        let cut = Mutex<RoutedAnswer<ChatCompletion>?>(nil)
        let drafts = options.showDraft.map { DraftFollower(show: $0) }
        let won: Won<ChatCompletion>
        do throws(RoutingError) {
            won = try await route(call) { provider, key, deadlines, costLimit -> ProviderCall.Answer<ChatCompletion> in
                let fitted = provider.contextTokens.flatMap { fit?($0) } ?? request
                let request = self.affordable(fitted, at: provider, within: costLimit)
                var answer = await self.ask(request, provider, key, deadlines, showing: drafts)
                guard case .success(let completion) = answer.result else { return answer }
                if answer.usage?.input ?? 0 == 0, answer.usage?.output ?? 0 == 0 {
                    let bytes = completion.events.reduce(0) { $0 + $1.textBytes }
                    answer.usage = .estimate(input: request.estimatedTokens, output: bytes / ChatRequest.bytesPerToken)
                }
                if completion.finish == .length, request.maximumOutputTokens == nil, request.affordableTokens == nil,
                    provider.limitsAnswers || request.answerTokens != nil
                {
                    cut.withLock {
                        $0 = RoutedAnswer(
                            value: completion, provider: provider.id, attempts: [], changes: answer.changes)
                    }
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
        finish(won, .succeeded, won.record, options)
        // A response that one caller's budget has cut is not the response for the next.
        if won.value.finish != .length || options.hardCostLimit == nil {
            slot?.write(
                CachedResponse(
                    completion: won.value, provider: won.provider.id, changes: won.changes, created: .system()))
        }
        return RoutedAnswer(value: won.value, provider: won.provider.id, attempts: won.attempts, changes: won.changes)
    }

    /// An answer as it is written. Returns with its first word: until then another provider can take over, and afterwards none
    /// does, so that no answer is made of two.
    public func stream(_ request: ChatRequest, _ options: RoutingOptions) async throws(RoutingError) -> RoutedStream {
        try check(request)
        let call = try call(request, options, .stream)
        let won = try await route(call) { provider, key, deadlines, costLimit in
            let request = self.affordable(request, at: provider, within: costLimit)
            return await self.open(request, provider, key, deadlines, until: call.end)
        }
        state.withLock { $0.board.received(won.pass, at: .now) }
        // The stream may last for minutes, so it keeps no reference to the prompt.
        var streamed = call
        streamed.conversation = []
        streamed.inputLimit = nil
        return RoutedStream(
            provider: won.provider.id, model: won.provider.model, attempts: won.attempts,
            changes: won.changes, estimatedInput: call.estimate.input, stream: won.value
        ) { [weak self, streamed] ending, usage in
            var billed: TokenUsage? = usage
            if case .failed(let failure) = ending, failure.isFree(after: usage) { billed = nil }
            let requestID = won.record.requestID
            if let record = self?.record(of: won.asked, for: streamed, ending, billed, requestID: requestID) {
                self?.finish(won, ending, record, options)
            }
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

    /// Returns the request as the provider may see it, or nil if it may not.
    public func redacted(_ request: ChatRequest, for provider: ProviderID, asForwarded: Bool) -> ChatRequest? {
        var request = request
        if !asForwarded { request.original = nil }
        return try? hooks.outgoing(request, provider)
    }

    /// An answer is over for which its request has waited.
    func finish<Value>(
        _ won: Won<Value>, _ ending: ProviderGate.Ending, _ record: UsageRecord, _ options: RoutingOptions
    ) {
        finish(won.pass, ending, record, on: options.bill)
        release(won.asked.grant.reservation)
    }

    // MARK: Before the calls

    private func call(
        _ request: ChatRequest, _ options: RoutingOptions, _ kind: ProviderGate.CallKind
    ) throws(RoutingError) -> RoutedCall {
        var call = RoutedCall(options: options, kind: kind, estimate: estimatedUsage(of: request))
        call.conversation = request.messages
        call.prompt = UsageHistory.Prompt(request.messages, estimatedTokens: call.estimate.input)
        call.inputLimit = { request.inputLimit(at: $0) }
        call.outputLimit = OutputLimit(request)
        call.mayReason = request.effort != .off
        guard request.fileCount > 0 else { return call }
        let allowed = permittedProviders(options)
        // Routing reports why there is none.
        guard !allowed.isEmpty else { return call }
        let images = request.images
        let permitted = allowed.filter { hooks.acceptsOpaqueContent($0.id) }
        guard request.storedFileTypes.isEmpty else {
            try restrict(&call, to: permitted, reading: request.storedFileTypes.sorted())
            return call
        }
        let able = permitted.filter { provider in
            images.allSatisfy { $0.isReadable(in: provider.dialect, provider.quirks) }
        }
        // A provider that declares nothing is tried only if none declares support. If none can read the images, they
        // are replaced by notes.
        let declared = able.filter { $0.quirks.takesImages == true || images.isEmpty }
        try restrict(
            &call, to: [declared, able].first { !$0.isEmpty } ?? permitted, images.isEmpty ? "documents" : "images")
        return call
    }

    /// The types of files that no permitted provider reads together with the required ones.
    public func unreadableTypes(among types: Set<String>, beside required: Set<String>, _ options: RoutingOptions)
        -> Set<String>
    {
        var able = permittedProviders(options).filter { provider in
            hooks.acceptsOpaqueContent(provider.id) && required.allSatisfy { provider.reads($0) != false }
        }
        var unreadable: Set<String> = []
        for type in types.subtracting(required).sorted() {
            let readers = able.filter { $0.reads(type) != false }
            if readers.isEmpty { unreadable.insert(type) } else { able = readers }
        }
        return unreadable
    }

    /// A provider that declares nothing is tried only if none declares support.
    private func restrict(_ call: inout RoutedCall, to providers: [ProviderConfiguration], reading types: [String])
        throws(RoutingError)
    {
        var able = providers
        for type in types {
            able = able.filter { $0.reads(type) != false }
            try restrict(&call, to: able, "files of type \(type)")
        }
        let declared = able.filter { provider in types.allSatisfy { provider.reads($0) == true } }
        if !declared.isEmpty { try restrict(&call, to: declared, "these files") }
    }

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
        if let tokens = request.maximumOutputTokens, !(0...limits.outputTokens).contains(tokens) {
            throw .invalidRequest("the output token limit must be 0 to \(limits.outputTokens)")
        }
        if let temperature = request.temperature, !(0...2).contains(temperature) {
            throw .invalidRequest("temperature must be 0 to 2")
        }
        if let topP = request.topP, !(0...1).contains(topP) { throw .invalidRequest("top_p must be 0 to 1") }
    }
}

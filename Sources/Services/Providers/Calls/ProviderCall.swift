import Egress
import FoundationEssentials
import JSON
import Telemetry

/// One call without its I/O: the request that goes out in the running trace, and what the reply means.
enum ProviderCall {
    /// For a whole answer or a stream. The deadlines are final: the router has cut them to its budget.
    static func chat(
        _ request: ChatRequest, to provider: ProviderConfiguration, key: ProviderKey?, isStream: Bool,
        deadlines: EgressDeadlines, limits: ProviderLimits
    ) throws(ProviderFailure) -> EgressRequest {
        let body =
            request.original?.bytes ?? provider.dialect.wire.body(request, for: provider, isStream: isStream).written()
        var call = post(
            body, to: isStream ? provider.urls.chatStream : provider.urls.chat, of: provider, key: key,
            forwarding: request.original?.headers ?? [],
            deadlines: deadlines)
        call.maximumResponseBytes = isStream ? limits.streamBytes : limits.responseBytes
        return call
    }

    /// Throws where the provider makes no vectors.
    static func embeddings(
        _ request: EmbeddingRequest, to provider: ProviderConfiguration, key: ProviderKey?, deadlines: EgressDeadlines,
        limits: ProviderLimits
    ) throws(ProviderFailure) -> EgressRequest {
        guard let model = provider.embeddingModel, let url = provider.urls.embeddings else {
            throw .refused(.invalid, "\(provider.id) has no embedding model")
        }
        var call = post(
            provider.dialect.wire.body(request, model: model, quirks: provider.quirks).written(), to: url, of: provider,
            key: key,
            deadlines: deadlines)
        call.maximumResponseBytes = limits.embeddingResponseBytes
        return call
    }

    private static func post(
        _ body: [UInt8], to url: EgressURL, of provider: ProviderConfiguration, key: ProviderKey?,
        forwarding forwarded: [OriginalRequest.Header] = [],
        deadlines: EgressDeadlines
    ) -> EgressRequest {
        var headers = [HTTPHeader("Content-Type", "application/json")]
        headers += (TraceContext.current?.headers ?? []).map { HTTPHeader($0.name, $0.value) }
        headers += provider.dialect.wire.headers(provider.access.dialectKey(key))
        for header in forwarded {
            headers.removeAll { $0.name == header.name }
            headers.append(HTTPHeader(header.name, header.value))
        }
        var request = EgressRequest(
            .post, url, for: .operatorConfigured(provider.endpoint), headers: headers, body: body,
            deadlines: deadlines, redirects: .returned, trust: provider.trust)
        provider.access.finalize(&request, key: key)
        return request
    }
}

// MARK: answers

extension ProviderCall {
    /// What a reply brought, and what it cost: an answer that is no use may have been paid for.
    struct Answer<Value: Sendable>: Sendable {
        var result: Result<Value, ProviderFailure>
        var usage: TokenUsage?
        /// Whether the provider responded with a 2xx status. It then bills the call, however it ends.
        var wasAccepted: Bool = false
        var changes = RequestChanges()
        /// The provider's ID of the request, or else of its response.
        var requestID: String?
    }

    /// - Parameter mayBeEmpty: see ``ProviderFailure/init(_:hasContent:mayBeEmpty:)``.
    static func completion(
        _ reply: EgressReply, from provider: ProviderConfiguration, key: ProviderKey?, mayBeEmpty: EmptyEndings = [],
        limits: ProviderLimits, now: Date
    ) -> Answer<ChatCompletion> {
        answer(reply, from: provider, key: key, limits: limits, now: now) { json in
            guard var completion = provider.dialect.wire.completion(json) else { return nil }
            if completion.model.isEmpty { completion.model = provider.model }
            for index in completion.toolCalls.indices where completion.toolCalls[index].id.isEmpty {
                completion.toolCalls[index].id = ToolCallIDForm.made(
                    from: reply.body + [UInt8(truncatingIfNeeded: index)])
            }
            for index in completion.toolCalls.indices where completion.finish != .length {
                if completion.toolCalls[index].arguments.isEmpty { completion.toolCalls[index].arguments = "{}" }
            }
            let failure = ProviderFailure(
                completion.finish, hasContent: completion.hasContent, mayBeEmpty: mayBeEmpty)
            return Answer(result: failure.map(Result.failure) ?? .success(completion), usage: completion.usage)
        }
    }

    /// - Parameter inputs: how many vectors there must be.
    static func embeddings(
        _ reply: EgressReply, of inputs: Int, from provider: ProviderConfiguration, key: ProviderKey?,
        limits: ProviderLimits, now: Date
    ) -> Answer<Embeddings> {
        answer(reply, from: provider, key: key, limits: limits, now: now) { json in
            guard var embeddings = provider.dialect.wire.embeddings(json) else { return nil }
            guard embeddings.vectors.count == inputs else {
                let text = "\(embeddings.vectors.count) vectors for \(inputs) inputs"
                return Answer(result: .failure(.retryable(.malformedResponse, text)), usage: embeddings.usage)
            }
            if embeddings.model.isEmpty { embeddings.model = provider.embeddingModel ?? "" }
            return Answer(result: .success(embeddings), usage: embeddings.usage)
        }
    }

    private static func answer<Value>(
        _ reply: EgressReply, from provider: ProviderConfiguration, key: ProviderKey?, limits: ProviderLimits,
        now: Date,
        read: (JSONValue) -> Answer<Value>?
    ) -> Answer<Value> {
        var keys = provider.access.secretHeaders
        if let key { keys.append(key) }
        var answer: Answer<Value>
        if !(200..<300).contains(reply.status) {
            answer = Answer(result: .failure(ProviderFailure(reply, keys: keys, limits: limits, now: now)))
        } else if let json = JSONValue.read(reply.body) {
            let mismatch = "the response does not match the provider's dialect"
            answer =
                read(json)
                ?? Answer(
                    result: .failure(.retryable(.malformedResponse, mismatch)), usage: provider.dialect.usage(in: json))
            // A response with an error keeps its token counts.
            if let error = ProviderFailure(inBand: json, keys: keys, limits: limits) { answer.result = .failure(error) }
            answer.requestID = json.responseID
        } else {
            answer = Answer(result: .failure(.retryable(.malformedResponse, "the response is not JSON")))
        }
        answer.add(ResponseHeaders(reply.head.headers, of: provider))
        return answer
    }
}

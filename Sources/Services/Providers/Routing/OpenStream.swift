import Egress
import FoundationEssentials
import Synchronization

/// A provider's streamed answer whose first word is here. For one reader.
final class OpenStream: Sendable {
    private struct State: Sendable {
        var decoder: ChatStreamDecoder
        var events: [ChatEvent]
    }

    let hasOriginalMessages: Bool
    /// Nil unless the call is traced.
    let span = Mutex<ResponseSpan?>(nil)
    private let body: EgressBody
    private let headers: ResponseHeaders
    private let state: Mutex<State>

    private init(_ body: EgressBody, _ headers: ResponseHeaders, _ decoder: ChatStreamDecoder, _ events: [ChatEvent]) {
        self.body = body
        self.headers = headers
        hasOriginalMessages = events.contains { if case .original = $0 { true } else { false } }
        state = Mutex(State(decoder: decoder, events: events))
    }

    /// Returns the provider's final counts, or an estimate from all that has arrived.
    func usage(estimatedInput: Int) -> TokenUsage {
        headers.addingTier(to: state.withLock { $0.decoder.usage }).withInput(estimatedAt: estimatedInput)
    }

    /// Waits for the first word. What a model thinks aloud is one: it may think for minutes, and whoever asked sees it.
    ///
    /// The provider's time begins when it is asked, not while the request waits for its turn here.
    /// - Parameters:
    ///   - mayBeEmpty: see ``ProviderFailure/init(_:hasContent:mayBeEmpty:)``.
    ///   - end: when nobody waits for a word any more, however soon the answer began.
    static func open(
        _ request: EgressRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, mayBeEmpty: EmptyEndings,
        stops: [String] = [], isForwarded: Bool = false,
        client: EgressClient, limits: ProviderLimits, until end: ContinuousClock.Instant
    ) async -> ProviderCall.Answer<OpenStream> {
        let response: EgressResponse
        do {
            response = try await client.send(request)
        } catch {
            return ProviderCall.Answer(result: .failure(ProviderFailure(error)))
        }
        let headers = ResponseHeaders(response.head.headers, of: provider)
        guard (200..<300).contains(response.status) else {
            let rejection = await failure(response, provider, key, limits)
            return ProviderCall.Answer(result: .failure(rejection), requestID: headers.requestID)
        }
        let decoder = ChatStreamDecoder(
            provider, mayBeEmpty: mayBeEmpty, stops: stops, isForwarded: isForwarded, limits: limits)
        let body = response.body
        // Comments that keep the connection alive are no words.
        let last = min(ContinuousClock.now + request.deadlines.firstByte, end)
        return await withTaskGroup(of: ProviderCall.Answer<OpenStream>?.self) { group in
            group.addTask {
                var decoder = decoder
                let result: Result<OpenStream, ProviderFailure>
                do throws(ProviderFailure) {
                    result = .success(try await begin(body, headers, &decoder))
                } catch {
                    result = .failure(error)
                }
                var answer = ProviderCall.Answer(
                    result: result, usage: decoder.usage, wasAccepted: true, requestID: decoder.responseID)
                answer.add(headers)
                return answer
            }
            group.addTask {
                try? await Task.sleep(until: last, clock: .continuous)
                return nil
            }
            let first = await group.next() ?? nil
            group.cancelAll()
            if let first { return first }
            let interrupted = await group.next() ?? nil
            return ProviderCall.Answer(
                result: .failure(.retryable(.timeout(.firstByte), "timed out (first token)")),
                usage: interrupted?.usage, wasAccepted: true, requestID: interrupted?.requestID)
        }
    }

    private static func begin(
        _ body: EgressBody, _ headers: ResponseHeaders, _ decoder: inout ChatStreamDecoder
    ) async throws(ProviderFailure) -> OpenStream {
        var events: [ChatEvent] = []
        // The decoder says what is wrong with an answer that ends without a word.
        while !decoder.hasHiddenOutput, !events.contains(where: \.isWord), let more = try await next(body, &decoder) {
            events += more
        }
        return OpenStream(body, headers, decoder, events)
    }

    func cancel() { body.cancel() }

    /// What came since the last time, at least one event; nil at the end.
    func next() async throws(ProviderFailure) -> [ChatEvent]? {
        var (decoder, waiting) = state.withLock { state in
            defer { state.events = [] }
            return (state.decoder, state.events)
        }
        // The decoder has the token counts of a stream that fails, too.
        defer {
            let advanced = decoder
            state.withLock { $0.decoder = advanced }
        }
        while waiting.isEmpty {
            guard let more = try await Self.next(body, &decoder) else { return nil }
            waiting = more
        }
        return waiting
    }

    /// The events of the next piece of the body, which may be none; nil at the end.
    private static func next(
        _ body: EgressBody, _ decoder: inout ChatStreamDecoder
    ) async throws(ProviderFailure) -> [ChatEvent]? {
        var piece: [UInt8]?
        if !decoder.isComplete {
            var iterator = body.makeAsyncIterator()
            do throws(EgressError) {
                piece = try await iterator.next()
            } catch {
                throw decoder.pendingFailure ?? ProviderFailure(error)
            }
        }
        if let piece { return try decoder.receive(piece) }
        let rest = try decoder.end()
        return rest.isEmpty ? nil : rest
    }

    private static func failure(
        _ response: EgressResponse, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ limits: ProviderLimits
    ) async -> ProviderFailure {
        var body: [UInt8] = []
        do {
            for try await piece in response.body where body.count < limits.errorBodyBytes { body += piece }
        } catch {
            // What has come is enough to judge by.
        }
        let reply = EgressReply(head: response.head, url: response.url, body: body)
        let answer = ProviderCall.completion(reply, from: provider, key: key, limits: limits, now: Date())
        guard case .failure(let failure) = answer.result else {
            return .retryable(.malformedResponse, "status \(response.status)")
        }
        return failure
    }
}

import Synchronization

/// A streamed answer of one provider: pieces as they come, then the end, or an error after which nothing follows.
///
/// For one reader. Letting go of it ends the call.
public final class RoutedStream: AsyncSequence, Sendable {
    public typealias Element = ChatEvent
    public typealias Failure = ProviderFailure

    public let provider: ProviderID
    /// That was asked for; events may name it more exactly.
    public let model: String
    /// Up to the one that answers.
    public let attempts: [ProviderAttempt]
    public let changes: RequestChanges
    private let estimatedInput: Int

    private let stream: OpenStream
    private let span: ResponseSpan?
    private let hasEnded = Atomic(false)
    private let end: @Sendable (ProviderGate.Ending, TokenUsage) -> Void

    init(
        provider: ProviderID, model: String, attempts: [ProviderAttempt], changes: RequestChanges, estimatedInput: Int,
        stream: OpenStream, end: @escaping @Sendable (ProviderGate.Ending, TokenUsage) -> Void
    ) {
        self.provider = provider
        self.model = model
        self.attempts = attempts
        self.changes = changes
        self.estimatedInput = estimatedInput
        self.stream = stream
        span = stream.span.withLock { $0 }
        self.end = end
    }

    /// Whether the events include the provider's own. They do not if it responded with one document.
    public var hasOriginalMessages: Bool { stream.hasOriginalMessages }

    /// The provider's final counts, or an estimate from all that has arrived.
    public var usage: TokenUsage { stream.usage(estimatedInput: estimatedInput) }

    /// Books the call at what has arrived, unless it has ended already. No further events are returned.
    public func close() { settle(.succeeded) }

    /// Has the effect of cancelling the reader's task. Any task may call it.
    public func cancel() { stream.cancel() }

    deinit { close() }

    public struct AsyncIterator: AsyncIteratorProtocol {
        let answer: RoutedStream
        var waiting: ArraySlice<ChatEvent> = []

        public mutating func next() async throws(ProviderFailure) -> ChatEvent? { try await next(isolation: nil) }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(ProviderFailure) -> ChatEvent? {
            if waiting.isEmpty { waiting = try await answer.events()?[...] ?? [] }
            return waiting.popFirst()
        }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(answer: self) }

    /// Everything that has come since the last time, at least one event; nil at the end. For those who pass it on in one
    /// go, instead of iterating.
    public func events() async throws(ProviderFailure) -> [ChatEvent]? {
        guard !hasEnded.load(ordering: .acquiring) else { return nil }
        do throws(ProviderFailure) {
            guard let events = try await stream.next() else {
                settle(.succeeded)
                return nil
            }
            if let span { for event in events { span.record(event) } }
            return events
        } catch {
            settle(.failed(error))
            throw error
        }
    }

    /// Once, whatever ends it. Who lets go of an answer that had begun says nothing against the provider.
    private func settle(_ ending: ProviderGate.Ending) {
        guard !hasEnded.exchange(true, ordering: .acquiringAndReleasing) else { return }
        let usage = usage
        span?.record(.usage(usage))
        if case .failed(let failure) = ending { span?.end(failure: failure) } else { span?.end(failure: nil) }
        end(ending, usage)
    }
}

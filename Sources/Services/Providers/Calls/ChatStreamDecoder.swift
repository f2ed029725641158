import Egress
import JSON

/// Reads one streamed answer: bytes in, in any pieces, events out. The events do not depend on the pieces.
///
/// `receive` until ``isComplete`` or the end of the body, then `end`, always; again it adds nothing.
public struct ChatStreamDecoder: Sendable {
    private let provider: ProviderConfiguration
    private let limits: ProviderLimits
    private let mayBeEmpty: EmptyEndings
    private let isForwarded: Bool
    private var stops: StopFilter
    private var bedrock: BedrockStream?
    private var messages: StreamMessages
    private var stream: any WireStream
    private var repeated = RepeatedMessage()
    private var receivedBytes = 0
    /// Whether the model was named: that is always the first event, and comes once.
    private var hasModel = false
    private var toolCalls = 0
    /// The calls for which no argument text has arrived.
    private var callsWithoutArguments: [Int] = []
    private var hasContent = false
    private(set) var responseID: String?
    private var meter = StreamMeter()
    /// A failure whose second message has not arrived yet; see `WireStream.splitsFailures`.
    private(set) var pendingFailure: ProviderFailure?
    private var finish = FinishReason.missing
    /// The end mark has come, or the body was one whole answer.
    private var hasEnded = false

    /// - Parameter mayBeEmpty: see ``ProviderFailure/init(_:hasContent:mayBeEmpty:)``.
    init(
        _ provider: ProviderConfiguration, mayBeEmpty: EmptyEndings = [], stops: [String] = [],
        isForwarded: Bool = false, limits: ProviderLimits
    ) {
        self.provider = provider
        self.mayBeEmpty = mayBeEmpty
        self.isForwarded = isForwarded
        self.stops = StopFilter(stops)
        self.limits = limits
        bedrock = BedrockStream(provider.access, limits: limits)
        messages = StreamMessages(provider.dialect.wire.framing, limitBytes: limits.streamLineBytes)
        stream = provider.dialect.wire.stream()
    }

    /// Whether the dialect's own end has come: the rest of the body need not be waited for.
    public var isComplete: Bool { hasEnded || stream.isComplete && pendingFailure == nil }

    var hasHiddenOutput: Bool { stream.hasHiddenOutput }

    /// The provider's final counts, or an estimate from all that has arrived.
    var usage: TokenUsage {
        var usage = meter.usage(encryptedBytes: stream.encryptedBytes)
        usage.tier = usage.tier ?? stream.tier
        return usage
    }

    /// The events that these bytes complete.
    /// - Throws: for an error inside the stream, for what is not in the dialect, and past a limit. The stream is over then.
    public mutating func receive(_ bytes: [UInt8]) throws(ProviderFailure) -> [ChatEvent] {
        guard !isComplete else { return [] }
        receivedBytes += bytes.count
        guard receivedBytes <= limits.streamBytes else {
            throw .retryable(.tooLarge, "the stream is longer than \(limits.streamBytes) bytes")
        }
        messages.append(try bedrock?.events(from: bytes) ?? bytes)
        var events: [ChatEvent] = []
        while !isComplete, let message = try nextMessage(isLast: false) { try read(message, into: &events) }
        return stops.filter(events)
    }

    /// The body is over, or need not be waited for: what was left.
    /// - Throws: `connectionLost` where the answer is cut, and what an answer without content is.
    public mutating func end() throws(ProviderFailure) -> [ChatEvent] {
        var events: [ChatEvent] = []
        // What the end of the body has cut in two is no message.
        if !isComplete, let message = try nextMessage(isLast: true),
            message == ChatStreamDecoder.endMark || JSONValue.read(message) != nil
        {
            try read(message, into: &events)
        }
        if let pendingFailure { throw pendingFailure }
        // After an emulated stop, the rest was read only for the token counts at its end.
        if stops.hasStopped { return stops.filter(events) }
        guard isComplete || stream.hasFinished else {
            throw .retryable(.connectionLost, "the stream ended before the response was complete")
        }
        if let failure = ProviderFailure(finish, hasContent: hasContent, mayBeEmpty: mayBeEmpty) { throw failure }
        return stops.filter(events + emptyArguments()) + stops.flush()
    }

    /// Clients parse the arguments that they have collected, so those of a call without any must add up to `{}`.
    private mutating func emptyArguments() -> [ChatEvent] {
        defer { callsWithoutArguments = [] }
        return finish == .length
            ? [] : callsWithoutArguments.map { .toolCall(index: $0, id: nil, name: nil, arguments: "{}") }
    }

    /// - Parameter isLast: whether the body has ended.
    private mutating func nextMessage(isLast: Bool) throws(ProviderFailure) -> [UInt8]? {
        do throws(StreamMessages.TooLong) {
            return isLast ? try messages.rest() : try messages.next()
        } catch {
            throw .retryable(.tooLarge, error.reason)
        }
    }

    private mutating func read(_ message: [UInt8], into events: inout [ChatEvent]) throws(ProviderFailure) {
        guard !message.isEmpty else { return }
        if pendingFailure == nil, let text = repeated.text(of: message) {
            meter.add(text: text)
            events.append(.text(text))
            if isForwarded { events.append(.original(message)) }
            return
        }
        if message == ChatStreamDecoder.endMark {
            hasEnded = true
            return
        }
        guard let json = JSONValue.read(message) else {
            throw .retryable(.malformedResponse, "a message of the stream is not JSON")
        }
        let error = ProviderFailure(inBand: json, keys: provider.keys + provider.access.secretHeaders, limits: limits)
        // A server that cannot stream sends the whole response as one document.
        guard let received = messages.isDocument ? provider.dialect.wire.completion(json)?.events : stream.receive(json)
        else {
            throw error ?? .retryable(.malformedResponse, "the response does not match the provider's dialect")
        }
        if !hasModel, responseID == nil { responseID = json.responseID }
        meter.add(received, isError: error != nil)
        if let pendingFailure { throw error ?? pendingFailure }
        if stream.splitsFailures, !messages.isDocument {
            pendingFailure = incompleteFailure(error, received)
            if pendingFailure != nil { return }
        }
        if let error { throw error }
        let count = events.count
        for event in received {
            if case .model(let name) = event {
                guard !hasModel, !name.isEmpty else { continue }
            } else if !hasModel {
                events.append(.model(provider.model))
            }
            hasModel = true
            events.append(try noted(event, in: message))
        }
        if messages.isDocument { hasEnded = true }
        if events.count == count + 1, case .text(let text)? = events.last { repeated.learn(message, text) }
        if isForwarded, !messages.isDocument { events.append(.original(message)) }
    }

    private static let endMark = Array("[DONE]".utf8)

    /// Returns the failure of a message that lacks the cause, or the token counts of output that has begun.
    private func incompleteFailure(_ error: ProviderFailure?, _ events: [ChatEvent]) -> ProviderFailure? {
        if let error { return !stream.hasFinished && (hasContent || stream.hasHiddenOutput) ? error : nil }
        guard case .finish(let reason)? = events.last, reason != .missing else { return nil }
        return ProviderFailure(reason, hasContent: true, mayBeEmpty: mayBeEmpty)
    }

    private mutating func noted(_ event: ChatEvent, in message: [UInt8]) throws(ProviderFailure) -> ChatEvent {
        if event.isContent { hasContent = true }
        switch event {
        case .toolCall(let index, let id, let name, let arguments):
            if !arguments.isEmpty { callsWithoutArguments.removeAll { $0 == index } }
            guard index >= toolCalls else { return event }
            if arguments.isEmpty { callsWithoutArguments.append(index) }
            toolCalls = index + 1
            guard toolCalls <= limits.toolCalls else {
                throw .retryable(.tooLarge, "the response has more than \(limits.toolCalls) tool calls")
            }
            guard id?.isEmpty != false else { return event }
            let made = ToolCallIDForm.made(from: message + [UInt8(truncatingIfNeeded: index)])
            return .toolCall(index: index, id: made, name: name, arguments: arguments)
        case .finish(let reason):
            finish = reason
            if let failure = ProviderFailure(reason, hasContent: true, mayBeEmpty: mayBeEmpty) { throw failure }
        case .text, .reasoning, .refusal, .model, .usage, .original: break
        }
        return event
    }
}

extension ChatCompletion {
    /// The events from which ``append(_:)`` makes this answer.
    var events: [ChatEvent] {
        var events: [ChatEvent] = model.isEmpty ? [] : [.model(model)]
        if let reasoning { events.append(.reasoning(reasoning)) }
        if !text.isEmpty { events.append(.text(text)) }
        if let refusal { events.append(.refusal(refusal)) }
        events += toolCalls.enumerated().map { index, call in
            .toolCall(index: index, id: call.id, name: call.name, arguments: call.arguments)
        }
        events.append(.finish(finish))
        if let usage { events.append(.usage(usage)) }
        return events
    }
}

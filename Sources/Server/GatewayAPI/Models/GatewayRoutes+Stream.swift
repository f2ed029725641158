import APICore
import APISupport
import HTTPTypes
import Logging
import Providers
import Workers

extension GatewayRoutes {
    private static let ping = Array("event: ping\ndata: {\"type\":\"ping\"}\n\n".utf8)
    private static let comment = Array(": ping\n\n".utf8)

    func stream<Format: ClientFormat>(
        _ stream: RoutedStream, _ format: Format, _ identity: ResponseIdentity, _ meter: TaskMeter?,
        holding memory: PromptMemory?
    ) -> Answer {
        var head = Answer.stream(type: "text/event-stream") { write in
            defer { withExtendedLifetime(memory) {} }
            let restorer = PlaceholderRestorer(stream.changes, of: format.request.chat)
            if stream.hasOriginalMessages {
                var relay = format.relay(model: stream.model, identity, restorer: restorer)
                try await send(stream, through: &relay, of: Format.dialect, identity, meter, to: write)
            } else {
                var translation = Translation(
                    encoder: format.stream(model: stream.model, identity), restorer: restorer,
                    takesOneToolCall: format.request.takesOneToolCall)
                try await send(stream, through: &translation, of: Format.dialect, identity, meter, to: write)
            }
        }
        head.keepAlive = Format.dialect == .anthropicMessages ? Self.ping : Self.comment
        head.headers[.amasProvider] = stream.provider.text
        head.headers[.amasAttempts] = String(stream.attempts.count(where: \.wasMade))
        var changes = stream.changes
        if !changes.isForwarded { changes.dropped += format.request.dropped }
        head.report(changes)
        return head
    }

    private func send(
        _ stream: RoutedStream, through encoder: inout some StreamEncoder, of dialect: Dialect,
        _ identity: ResponseIdentity,
        _ meter: TaskMeter?,
        to write: ([UInt8]) async throws -> Void
    ) async throws {
        var response = ChatCompletion()
        let recordsResponse = meter?.recordsResponse == true
        let replayable = meter?.replayable
        var sent: [UInt8] = []
        let ending: [UInt8]
        let leaseWatch = meter.map { meter in
            Task(executorPreference: LoopExecutor.current) { await meter.cancelAtEndOfLease(stream) }
        }
        defer { leaseWatch?.cancel() }
        do {
            while let events = try await stream.events() {
                for event in events {
                    if recordsResponse { response.append(event) }
                    if case .finish(let reason) = event { response.finish = reason }
                }
                let text = encoder.encode(events)
                if replayable != nil, sent.count <= ReplayableCall.responseBytes { sent += text }
                if !text.isEmpty { try await write(text) }
            }
            ending = try encoder.end(usage: stream.usage)
        } catch {
            let failure = (error as? ProviderFailure).map { failure in
                let cause =
                    failure == .cancelled && context.condition.isLeaving ? "the node is shutting down" : failure.detail
                if meter?.hasLeaseEnded == true { return Problem(WorkerError.modelCallClosed) }
                return Problem(
                    failure, inStreamOf: dialect, "the stream from \(stream.provider) was interrupted: \(cause)")
            }
            let problem = Task.isCancelled ? nil : failure ?? error as? Problem
            let reason = problem?.detail ?? "the client closed the stream"
            logger.log(
                level: problem == nil ? .info : .warning, "model stream interrupted",
                metadata: ["provider": "\(stream.provider)", "request_id": "\(identity.id)", "reason": "\(reason)"])
            if let meter { Task { [response] in await meter.book(stream, response: response, interruption: reason) } }
            guard let problem else { throw error }
            await replayable?.noteFailure()
            return try await write(encoder.fail(problem))
        }
        await meter?.book(stream, response: response, interruption: nil)
        do throws(WorkerError) {
            try await replayable?.store(sent + ending, isStream: true, provider: stream.provider, model: stream.model)
        } catch {
            return try await write(encoder.fail(Problem(error)))
        }
        try await write(ending)
    }
}

/// Prepares the events of a provider with another dialect for the client's encoder.
private struct Translation<Encoder: StreamEncoder>: StreamEncoder {
    var encoder: Encoder
    var restorer: PlaceholderRestorer?
    let takesOneToolCall: Bool

    mutating func encode(_ events: [ChatEvent]) -> [UInt8] {
        var events = events
        if takesOneToolCall { events.removeAll { if case .toolCall(1..., _, _, _) = $0 { true } else { false } } }
        return encoder.encode(restorer?.restore(events) ?? events)
    }

    mutating func end(usage: TokenUsage) throws(Problem) -> [UInt8] { try encoder.end(usage: usage) }

    mutating func fail(_ problem: Problem) -> [UInt8] { encoder.fail(problem) }
}

import APICore
import HTTPTypes
import JSON
import Providers
import Telemetry

// The cluster as one model, for clients of the OpenAI API. Nothing here touches the log: it works without a quorum.
extension GatewayRoutes {
    /// `POST /v1/chat/completions`, `/v1/responses` and `/v1/messages`
    func chat<Format: ClientFormat>(_ call: Call, as type: Format.Type) async throws(Problem) -> Answer {
        let format = try Format(try promptBody(call))
        let request = format.request
        let choice = try ModelChoice(request.model, among: router.providers, aliases: router.settings.aliases) {
            $0.chatModels
        }
        var options = try RoutingOptions(call, choice, limits)
        let meter = try await TaskMeter(call, on: cluster, journal: journal, prompt: request.chat.messages, &options) {
            router.estimatedCosts(of: request.chat, $0)
        }
        let identity = ResponseIdentity(id: call.requestID.rawValue, created: clock().microsecondsSince1970 / 1_000_000)
        do throws(RoutingError) {
            if request.isStream {
                let opened = try await meter.whileLeased { [router, options] () async throws(RoutingError) in
                    try await router.stream(request.chat, options)
                }
                return stream(opened, format, identity, meter)
            }
            var completion = try await meter.whileLeased { [router, options] () async throws(RoutingError) in
                try await router.complete(request.chat, options)
            }
            await meter?.book(completion, model: completion.value.model, response: completion.value)
            if request.takesOneToolCall { completion.value.toolCalls = Array(completion.value.toolCalls.prefix(1)) }
            completion.changes.dropped += request.dropped
            return described(.json(format.response(completion.value, identity)), completion)
        } catch {
            throw await meter?.book(error) ?? Problem(error, of: router)
        }
    }

    /// `POST /v1/messages/count_tokens`
    func countTokens(_ call: Call) async throws(Problem) -> Answer {
        let tokens = try MessagesFormat(try promptBody(call)).request.chat.estimatedTokens
        return .json { $0.field("input_tokens", max(1, tokens)) }
    }

    private func stream(_ stream: RoutedStream, _ format: some ClientFormat, _ identity: ResponseIdentity, _ meter: TaskMeter?) -> Answer {
        var head = Answer.stream(type: "text/event-stream") { write in
            var encoder = format.stream(model: stream.model, identity)
            var response = meter?.recordsResponse == true ? ChatCompletion() : nil
            var interruption: String? = "the client closed the stream"
            defer {
                if let meter, let interruption {
                    Task { [response] in await meter.book(stream, response: response, interruption: interruption) }
                }
            }
            while true {
                var events: [ChatEvent]?
                do throws(ProviderFailure) {
                    events = try await meter.whileLeased { () async throws(ProviderFailure) in try await stream.events() }
                } catch {
                    let problem =
                        meter?.endOfLease
                        ?? Problem(.providersFailed, "the stream from \(stream.provider) was interrupted: \(error.detail)")
                    interruption = problem.detail ?? ""
                    return try await write(encoder.fail(problem))
                }
                for event in events ?? [] { response?.append(event) }
                if format.request.takesOneToolCall { events?.removeAll { $0.isLaterToolCall } }
                guard let events else { break }
                let text = encoder.encode(events)
                if !text.isEmpty { try await write(text) }
            }
            interruption = nil
            await meter?.book(stream, response: response, interruption: nil)
            try await write(encoder.end(usage: stream.usage))
        }
        head.headers[.amasProvider] = stream.provider.text
        head.headers[.amasAttempts] = String(stream.attempts.count(where: \.wasMade))
        var changes = stream.changes
        changes.dropped += format.request.dropped
        head.report(changes)
        return head
    }

    /// What the providers' answers have in common.
    func described<Value>(_ answer: Answer, _ routed: RoutedAnswer<Value>) -> Answer {
        var answer = answer
        answer.headers[.amasProvider] = routed.provider.text
        answer.headers[.amasAttempts] = String(routed.attempts.count(where: \.wasMade))
        answer.headers[.amasCost] = String(decoding: JSONWriter.document { $0.dollars(routed.cost) }, as: UTF8.self)
        answer.report(routed.changes)
        return answer
    }

    /// The members of a body that may hold a long prompt.
    func promptBody(_ call: Call) throws(Problem) -> [JSONMember] {
        let node: JSONNode
        do throws(JSONError) {
            node = try JSONReader.read(call.body, limits: limits.promptJSON)
        } catch {
            throw Problem(error)
        }
        guard case .object(let members) = node.value else {
            throw Problem(.badRequest, "the body must be a JSON object, not \(node.typeName)")
        }
        return members
    }
}

extension Answer {
    fileprivate mutating func report(_ changes: RequestChanges) {
        if changes.isRedacted { headers[.amasRedacted] = "true" }
        guard !changes.dropped.isEmpty else { return }
        // The client chose these names, so only their harmless characters go into the header.
        let names = changes.dropped.map { name in
            String(name.prefix(64).map { $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) ? $0 : "?" })
        }
        headers[.amasDropped] = Set(names).sorted().prefix(32).joined(separator: ", ")
    }
}

extension ChatEvent {
    fileprivate var isLaterToolCall: Bool { if case .toolCall(1..., _, _, _) = self { true } else { false } }
}

extension ProviderAttempt {
    /// Whether the provider was called.
    var wasMade: Bool { if case .skipped = outcome { false } else { true } }
}

extension JSONWriter {
    mutating func dollars(_ cost: MicroUSD) { decimal(UInt64(max(0, cost.amount)), digits: 6) }
}

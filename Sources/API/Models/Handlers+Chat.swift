import HTTPTypes
import JSON
import Providers
import Telemetry

// The cluster as one model, for clients of the OpenAI API. Nothing here touches the log: it works without a quorum.
extension Handlers {
    /// `POST /v1/chat/completions`
    func completeChat(_ call: Call) async throws(Problem) -> Answer {
        let body = try ChatBody(try promptBody(call))
        let choice = try ModelChoice(body.model, among: router.providers) { $0.chatModels }
        let options = try RoutingOptions(call, choice, limits)
        let answer = ChatAnswer(
            id: call.requestID.rawValue, created: clock().microsecondsSince1970 / 1_000_000)
        do throws(RoutingError) {
            if body.isStream { return stream(try await router.stream(body.request, options), answer, body) }
            var completion = try await router.complete(body.request, options)
            if body.takesOneToolCall { completion.value.toolCalls = Array(completion.value.toolCalls.prefix(1)) }
            return described(.json(answer.whole(completion.value)), completion)
        } catch {
            throw Problem(error, of: router)
        }
    }

    private func stream(_ stream: RoutedStream, _ answer: ChatAnswer, _ body: ChatBody) -> Answer {
        let (includesUsage, takesOneToolCall) = (body.includesUsage, body.takesOneToolCall)
        var head = Answer.stream(type: "text/event-stream") { write in
            var pieces = ChatAnswer.Pieces(answer, model: stream.model)
            while true {
                var events: [ChatEvent]?
                do throws(ProviderFailure) {
                    events = try await stream.events()
                } catch {
                    let problem = Problem(
                        .providersFailed, "the stream from \(stream.provider) was interrupted: \(error.detail)")
                    return try await write(ChatAnswer.Pieces.failure(problem))
                }
                if takesOneToolCall { events?.removeAll { $0.isLaterToolCall } }
                guard let events else { break }
                let text = pieces.text(of: events)
                if !text.isEmpty { try await write(text) }
            }
            try await write(pieces.end(withUsage: includesUsage))
        }
        head.headers[.amasProvider] = stream.provider.text
        head.headers[.amasAttempts] = String(stream.attempts.count(where: \.wasMade))
        return head
    }

    /// What the providers' answers have in common.
    func described<Value>(_ answer: Answer, _ routed: RoutedAnswer<Value>) -> Answer {
        var answer = answer
        answer.headers[.amasProvider] = routed.provider.text
        answer.headers[.amasAttempts] = String(routed.attempts.count(where: \.wasMade))
        answer.headers[.amasCost] = String(decoding: JSONWriter.document { $0.dollars(routed.cost) }, as: UTF8.self)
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

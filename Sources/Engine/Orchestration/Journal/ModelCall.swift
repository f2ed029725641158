import AgentRuntime
package import Providers

/// A finished call to a model, for the journal.
package struct ModelCall: Sendable {
    package enum Status: String, Sendable {
        case completed, failed, interrupted
    }

    let duration: Duration
    let attempts: [AgentRuntime.ProviderAttempt]
    package var status = Status.completed
    package var provider = ""
    package var model = ""
    package let usage: TokenUsage
    package let cost: MicroUSD
    package var error: String?
    private(set) var response: ChatMessage?
    /// Nil unless the model has finished a response.
    private(set) var finish: FinishReason?
    /// The call got a stored response.
    package var isReplayed = false
    /// An earlier attempt made a different request at this point.
    package var isChanged = false

    package init(_ attempts: [Providers.ProviderAttempt], bill: Bill, since start: ContinuousClock.Instant) {
        duration = ContinuousClock.now - start
        self.attempts = ProviderReasoner.attempts(attempts)
        usage = bill.usage
        cost = bill.cost
    }

    init(_ outcome: ReasoningOutcome, since start: ContinuousClock.Instant) {
        duration = ContinuousClock.now - start
        attempts = outcome.attempts
        usage = TokenUsage(input: outcome.tokens.input, output: outcome.tokens.output)
        cost = MicroUSD(outcome.costMicroUSD)
        guard let answer = outcome.answer else {
            status = Task.isCancelled ? .interrupted : .failed
            error = outcome.refusal ?? outcome.attempts.last.map { $0.error ?? $0.outcome }
            return
        }
        provider = answer.provider
        model = answer.model
        let calls = answer.calls.map { ToolCall(id: $0.id, name: $0.tool, arguments: $0.arguments) }
        response = ChatMessage(.assistant, answer.text, toolCalls: calls)
    }

    /// The status must be set, because an interrupted response has no finish reason.
    package mutating func setResponse(_ completion: ChatCompletion) {
        response = ChatMessage(
            .assistant, completion.refusal ?? completion.text, toolCalls: completion.toolCalls,
            reasoning: completion.reasoning)
        if status != .interrupted { finish = completion.finish }
    }
}

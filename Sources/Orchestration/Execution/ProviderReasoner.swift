public import AgentRuntime
public import ClusterState
import FoundationEssentials
import JSON
public import Providers

/// The providers as the agents' way to reason about one task.
public struct ProviderReasoner: Reasoner {
    private let router: ProviderRouter
    private let options: RoutingOptions

    /// - Parameters:
    ///   - spec: of the task: who pays for it.
    ///   - model: who is asked first: a provider, one of its models, or `amas/` and a strategy; empty for whom the router chooses.
    ///   - patience: for one answer, all attempts together, if the task sets no deadline.
    public init(_ router: ProviderRouter, for spec: TaskSpec, model: String = "", patience: Duration = .seconds(60)) {
        self.router = router
        var options = RoutingOptions(account: SpendingAccount(principal: spec.createdBy), budget: patience)
        if model.hasPrefix("amas/") {
            options.strategy = RoutingStrategy(rawValue: String(model.dropFirst(5)))
        } else if let provider = model.split(separator: "/").first {
            options.preferred = ProviderID(String(provider))
        }
        self.options = options
    }

    public func reason(_ request: ReasoningRequest) async -> ReasoningOutcome {
        var options = options
        options.maximumCost = request.maximumCostMicroUSD.map { MicroUSD($0) }
        if let deadline = request.deadline { options.budget = min(deadline - .now, options.budget) }
        let chat = Self.chat(request)
        do throws(RoutingError) {
            let answer = try await router.complete(chat, options)
            return ReasoningOutcome(
                answer: .init(
                    text: answer.value.text,
                    calls: answer.value.toolCalls.map {
                        ReasoningCall(id: $0.id, tool: $0.name, arguments: $0.arguments)
                    }, provider: answer.provider.text, model: answer.value.model),
                attempts: Self.attempts(answer.attempts),
                tokens: TokenCount(input: answer.usage.input, output: answer.usage.output),
                costMicroUSD: answer.cost.amount)
        } catch {
            let cost = error.attempts.reduce(MicroUSD.zero) { $0 + $1.cost }
            return ReasoningOutcome(
                answer: nil, attempts: Self.attempts(error.attempts), costMicroUSD: cost.amount)
        }
    }

    /// The conversation so far in the providers' terms.
    private static func chat(_ request: ReasoningRequest) -> ChatRequest {
        var messages = [ChatMessage(.system, request.instruction), ChatMessage(.user, request.message)]
        var hasCalls = false
        for turn in request.turns {
            switch turn {
            case .calls(let calls, let results):
                hasCalls = true
                let asked = calls.map { ToolCall(id: $0.id, name: $0.tool, arguments: $0.arguments) }
                messages.append(ChatMessage(.assistant, "", toolCalls: asked))
                messages += zip(calls, results).map { ChatMessage(.tool, $1, toolCallID: $0.id) }
            case .misfit(let answer, let objection):
                messages += [ChatMessage(.assistant, answer), ChatMessage(.user, objection)]
            }
        }
        var chat = ChatRequest(messages, maximumOutputTokens: request.maximumTokens)
        if request.mayCall || hasCalls {
            // Some vendors want the tools described as long as the conversation speaks of them, and take no schema
            // beside them. It stands in the instruction.
            chat.tools = request.tools.map { tool in
                ToolDefinition(name: tool.name, description: tool.summary, parameters: converted(tool.schema) ?? [:])
            }
            chat.toolChoice = request.mayCall ? .automatic : .none
        } else {
            // Not strict: a vendor that does not take the schema as it is would refuse the question.
            chat.format =
                converted(request.answerSchema).map { .jsonSchema(name: "report", schema: $0, isStrict: false) }
                ?? .json
        }
        return chat
    }

    private static func converted(_ value: JSONValue) -> JSONValue? {
        (try? AgentJSON.encode(value)).flatMap(JSONValue.read)
    }

    private static func attempts(_ attempts: [Providers.ProviderAttempt]) -> [AgentRuntime.ProviderAttempt] {
        attempts.map { attempt in
            AgentRuntime.ProviderAttempt(
                provider: attempt.provider.text, outcome: attempt.outcomeName,
                elapsedMilliseconds: Int(attempt.elapsed / .milliseconds(1)),
                tokens: attempt.usage.map { TokenCount(input: $0.input, output: $0.output) },
                costUSD: attempt.usage == nil ? nil : Double(attempt.cost.amount) / 1_000_000, error: attempt.errorText)
        }
    }
}

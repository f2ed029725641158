public import AgentRuntime
public import Providers

/// The providers as the agents' way to reason about one task.
public struct ProviderReasoner: Reasoner {
    /// For a task without a deadline: several times the longest timeout that a provider can have.
    static let longestWait = Duration.seconds(3_600)
    private static let throttledRetryInterval = Duration.seconds(1)

    private let router: ProviderRouter
    private let options: RoutingOptions
    private let account: StepRunner.Account
    /// The next request's part of its task's budget.
    var reservation: RequestReservation?

    /// - Parameters:
    ///   - account: who pays. It is read for each call, so that changed limits and rotated keys apply.
    ///   - model: who is asked first: an alias, a provider, one of its models, or `amas/` and a strategy; empty for whom the router chooses.
    ///   - patience: how long failing providers are retried. A running call ends only by its provider's timeouts or the
    ///     task's deadline.
    public init(
        _ router: ProviderRouter, for account: @escaping StepRunner.Account, model: String = "",
        patience: Duration = .seconds(60)
    ) {
        self.router = router
        self.account = account
        var options = RoutingOptions(account: SpendingAccount(principal: ""), budget: Self.longestWait)
        options.retryTime = patience
        if let alias = router.settings.aliases[model] {
            options.providers = alias.providers
            options.models = alias.models
            options.keepsOrder = true
        } else if model.hasPrefix("amas/") {
            options.strategy = RoutingStrategy(rawValue: String(model.dropFirst(5)))
        } else if !model.isEmpty {
            let (id, name) = ProviderID.splitting(model)
            options.preferred = id
            // The model may have been removed since the agent was defined.
            if router.providers.contains(where: { $0.id == id && $0.serving(name) != nil }) {
                options.models[id] = name
            }
        }
        self.options = options
    }

    public var acceptsSourceText: Bool { !router.providersOfOpaqueContent(options).isEmpty }

    /// What a provider has responded, and the context size to which the request was fitted for it.
    struct Response {
        let answer: RoutedAnswer<ChatCompletion>
        let contextTokens: Int?

        func prompt(for request: ReasoningRequest) -> ModelPrompt {
            let chat = contextTokens.map { request.chat(fitting: $0) } ?? request.chat
            return ModelPrompt(chat, dropped: answer.changes.dropped)
        }
    }

    public func reason(_ request: ReasoningRequest) async -> ReasoningOutcome { await call(request).outcome }

    func call(_ request: ReasoningRequest) async -> (outcome: ReasoningOutcome, response: Response?) {
        let bill = Bill()
        var options = options
        options.bill = bill
        if request.hasSourceText { options.providers = router.providersOfOpaqueContent(options) }
        options.maximumCost = request.maximumCostMicroUSD.map { MicroUSD($0) }
        if request.cutsAtMaximumCost { options.hardCostLimit = options.maximumCost }
        reservation?.attach(to: &options)
        if options.taskBudget != nil { options.maximumCost = nil }
        options.showDraft = request.showDraft
        if let deadline = request.deadline { options.budget = min(deadline - .now, options.budget) }
        do throws(RoutingError) {
            let response = try await complete(request, options)
            let answer = response.answer
            var reply = ReasoningOutcome.Answer(
                text: answer.value.text,
                calls: answer.value.toolCalls.map { ReasoningCall(id: $0.id, tool: $0.name, arguments: $0.arguments) },
                provider: answer.provider.text, model: answer.value.model)
            (reply.reasoning, reply.isTruncated) = (answer.value.reasoning, answer.value.finish == .length)
            var outcome = ReasoningOutcome(
                answer: answer.value.refusal == nil ? reply : nil,
                attempts: Self.attempts(answer.attempts),
                tokens: TokenCount(input: bill.usage.input, output: bill.usage.output),
                costMicroUSD: bill.cost.amount)
            outcome.refusal = answer.value.refusal.map { "\(answer.provider): the model refused: \($0.prefix(300))" }
            return (outcome, response)
        } catch {
            var outcome = ReasoningOutcome(
                answer: nil, attempts: Self.attempts(error.attempts),
                tokens: TokenCount(input: bill.usage.input, output: bill.usage.output), costMicroUSD: bill.cost.amount)
            switch error {
            case .invalidRequest(let text), .spendingLimit(let text): outcome.refusal = text
            case .quota(let refusal): outcome.refusal = refusal.message
            case .noProvider, .refused, .exhausted, .overBudget, .cancelled: break
            }
            return (outcome, nil)
        }
    }

    func estimatedCosts(of request: ReasoningRequest) -> [CostEstimate] {
        router.estimatedCosts(of: request.chat, options)
    }

    /// Waits while a quota throttles the call, as long as its time allows.
    private func complete(
        _ request: ReasoningRequest, _ options: RoutingOptions
    ) async throws(RoutingError) -> Response {
        var options = options
        let end = ContinuousClock.now + options.budget
        var billed = MicroUSD.zero
        while let account = account() {
            options.account = account
            if self.options.providers == nil { router.chooseAllowedModels(&options) }
            do throws(RoutingError) {
                let answer = try await router.complete(request.chat, options) { request.chat(fitting: $0) }
                let provider = router.providers.first { $0.id == answer.provider }
                let model = provider?.serving(options.models[answer.provider])
                return Response(answer: answer, contextTokens: model?.contextTokens)
            } catch {
                guard case .quota(.throttled(_, let wait)) = error, wait < end - .now else { throw error }
                guard (try? await Task.sleep(for: Self.throttledRetryInterval)) != nil else { break }
                options.budget = end - .now
                // Attempts may have been billed before the next one was throttled.
                let failedCost = (options.bill?.cost ?? .zero) - billed
                billed += failedCost
                options.maximumCost = options.maximumCost.map { $0 - failedCost }
                options.hardCostLimit = options.hardCostLimit.map { $0 - failedCost }
            }
        }
        throw .cancelled([])
    }

    static func attempts(_ attempts: [Providers.ProviderAttempt]) -> [AgentRuntime.ProviderAttempt] {
        attempts.map { attempt in
            AgentRuntime.ProviderAttempt(
                provider: attempt.provider.text, outcome: attempt.outcomeName,
                elapsedMilliseconds: Int(attempt.elapsed / .milliseconds(1)),
                tokens: attempt.usage.map { TokenCount(input: $0.input, output: $0.output) },
                costUSD: attempt.usage == nil ? nil : Double(attempt.cost.amount) / 1_000_000, error: attempt.errorText)
        }
    }
}

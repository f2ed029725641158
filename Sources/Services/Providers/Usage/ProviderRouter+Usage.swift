import Synchronization

/// Books calls for the budgets and for the usage ledger.
extension ProviderRouter {
    /// Keeps a record of every call from now on, and at most so many between two calls of `takeUsage`.
    public func recordUsage(capacity: Int) { state.withLock { $0.usage.capacity = capacity } }

    public func takeUsage() -> [UsageRecord] { state.withLock { $0.usage.take() } }

    /// `dropped` counts from the router's start.
    public var usageBufferCounts: (waiting: Int, dropped: Int) { state.withLock { ($0.usage.count, $0.usage.dropped) } }

    /// Books a call that was made outside the routing of a request.
    func book(
        _ usage: TokenUsage?, failure: ProviderFailure?, of provider: ProviderConfiguration,
        kind: ProviderGate.CallKind = .unary, since start: ContinuousClock.Instant, for account: SpendingAccount
    ) {
        let ending = failure.map(ProviderGate.Ending.failed) ?? .succeeded
        let record = UsageRecord(ending, usage, of: provider, kind: kind, latency: .now - start, for: account)
        state.withLock { $0.book(record) }
    }

    /// For a caller who has left the model open: replaces each model that it may not use by the provider's first that it may.
    public func chooseAllowedModels(_ options: inout RoutingOptions) {
        guard !options.account.quotas.isEmpty else { return }
        let account = options.account
        for provider in providers
        where provider.serving(options.models[provider.id]).map(account.allows(chatModelOf:)) != true {
            options.models[provider.id] = provider.allModels.first(where: account.allows(chatModelOf:))?.model
        }
    }

    /// The providers that the options choose and the account's limits allow.
    func permittedProviders(_ options: RoutingOptions) -> [ProviderConfiguration] {
        providers(allowedBy: options).filter { options.account.allows(chatModelOf: $0) }
    }

    func book(cached response: CachedResponse, _ options: RoutingOptions) {
        // A response may name no model, or a dated version of the configured one.
        let configured = permittedProviders(options).first { $0.id == response.provider }?.model
        let record = UsageRecord(
            account: options.account, provider: response.provider, model: configured ?? response.completion.model,
            status: "cached", usage: nil, cost: .zero, latency: .zero)
        state.withLock { $0.book(record) }
    }
}

extension ProviderRouter.State {
    mutating func book(_ record: UsageRecord) {
        if let tokens = record.usage { ledger.book(Spending(tokens, cost: record.cost), to: Payer(record.account)) }
        usage.append(record)
    }
}

extension UsageRecord {
    init(
        _ ending: ProviderGate.Ending, _ usage: TokenUsage?, of provider: ProviderConfiguration,
        kind: ProviderGate.CallKind, latency: Duration, for account: SpendingAccount
    ) {
        let status =
            switch ending {
            case .succeeded: "completed"
            case .givenUp: "cancelled"
            case .failed(let failure): failure.kind
            }
        self.init(
            account: account, provider: provider.id, model: provider.model(of: kind), status: status, usage: usage,
            cost: usage.map { provider.price(of: kind).cost(of: $0) } ?? .zero, latency: latency)
    }
}

extension ProviderConfiguration {
    func model(of kind: ProviderGate.CallKind) -> String {
        kind == .embeddings ? self.embeddingModel ?? self.model : self.model
    }
}

import Synchronization

/// Books calls for the budgets and for the usage ledger.
extension ProviderRouter {
    /// Passes the record of every call to the observer from now on. The observer must not wait.
    public func observeUsage(_ observer: @escaping @Sendable (UsageRecord) -> Void) {
        state.withLock { $0.usageObserver = observer }
    }

    /// The only place where a call is booked: for the spending limits, the usage ledger and the request's bill.
    func book(_ record: UsageRecord, on bill: Bill?) {
        let taskID = bill == nil ? nil : record.account.attribution?.step?.taskID
        var billed = record.cost
        let observer = state.withLock { state in
            if let usage = record.usage {
                let payer = Payer(record.account)
                let cost = state.payerCosts.round(record.cost, for: payer)
                state.budgets.ledger.book(Spending(usage, cost: cost), to: payer)
                if let taskID { billed = state.taskCosts.round(record.cost, for: taskID) }
                state.history.learn(from: record, at: .now)
            }
            return state.usageObserver
        }
        hooks.spendingChanged()
        observer?(record)
        bill?.add(record, roundedTo: billed)
    }

    /// Books a call that was made outside the routing of a request.
    func book(
        _ usage: TokenUsage?, failure: ProviderFailure?, requestID: String?, of provider: ProviderConfiguration,
        kind: ProviderGate.CallKind = .unary, since start: ContinuousClock.Instant, for account: SpendingAccount
    ) {
        let ending = failure.map(ProviderGate.Ending.failed) ?? .succeeded
        var record = UsageRecord(ending, usage, of: provider, kind: kind, latency: .now - start, for: account)
        record.requestID = requestID
        book(record, on: nil)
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
        book(record, on: options.bill)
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
        let price = provider.price(of: kind)
        self.init(
            account: account, provider: provider.id, model: provider.model(of: kind), status: status, usage: usage,
            cost: usage.map { price.cost(of: $0) } ?? .zero, latency: latency)
        guard let usage else { return }
        isEstimate = usage.isEstimate || price.isApproximate(for: usage)
        isUnpriced = !price.isKnown
    }
}

extension ProviderConfiguration {
    func model(of kind: ProviderGate.CallKind) -> String {
        kind == .embeddings ? self.embeddingModel ?? self.model : self.model
    }
}

extension RoutedCall {
    /// The record of one of this request's provider calls that ends now.
    func record(of asked: AskedProvider, _ ending: ProviderGate.Ending, _ usage: TokenUsage?) -> UsageRecord {
        var record = UsageRecord(
            ending, usage, of: asked.provider, kind: kind, latency: .now - asked.pass.start, for: options.account)
        record.prompt = prompt
        return record
    }
}

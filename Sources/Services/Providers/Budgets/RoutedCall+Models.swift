/// Which models a caller's limits allow.
extension RoutedCall {
    /// Whether the limits allow the model with which this provider would serve the call.
    func isAllowed(at provider: ProviderConfiguration, _ settings: RouterSettings) -> Bool {
        let account = options.account
        if settings.requiresPrices || account.requiresPrices, !provider.price(of: kind).isKnown { return false }
        return kind == .embeddings
            ? account.allows(model: provider.model(of: kind)) : account.allows(chatModelOf: provider)
    }

    /// The error if that is true for no candidate.
    func modelRefusal(_ settings: RouterSettings) -> RoutingError {
        var rules = settings.requiresPrices ? ["router.require_prices allows only models with a configured price"] : []
        for quota in options.account.quotas {
            if let models = quota.limits.models {
                let allowed = models.isEmpty ? "no model" : "only " + models.joined(separator: ", ")
                let hint = models.contains { $0.contains("/") } ? " (limits name a model without its provider)" : ""
                rules.append("\(quota.holder) may use \(allowed)\(hint)")
            }
            if quota.limits.requiresPrices {
                rules.append("\(quota.holder) may use only models with a configured price")
            }
        }
        return .quota(.model("the model is not allowed: \(rules.joined(separator: "; "))"))
    }
}

extension SpendingAccount {
    /// Whether the account may call the provider's chat or embedding model of this name.
    public func allows(model name: String, of provider: ProviderConfiguration, _ settings: RouterSettings) -> Bool {
        guard allows(model: name) else { return false }
        guard settings.requiresPrices || requiresPrices else { return true }
        return (provider.serving(name)?.price(of: .unary) ?? provider.price(of: .embeddings)).isKnown
    }
}

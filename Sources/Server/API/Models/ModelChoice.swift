import APICore
import Providers

/// Who may answer, by the name that a request gives as its model.
struct ModelChoice {
    /// Nil: the configured one.
    var strategy: RoutingStrategy?
    /// Nil: all.
    var providers: [ProviderID]?
    /// Whether `providers` is an alias's chain.
    var isOrdered = false

    /// Any provider, as the configured strategy orders them.
    static let automatic = "auto"

    private init(strategy: RoutingStrategy? = nil, providers: [ProviderID]? = nil) {
        self.strategy = strategy
        self.providers = providers
    }

    /// Finds what ``names(of:models:)`` lists, and shorter: a strategy, a provider, or a model, whoever has it.
    /// - Parameter models: those of a provider that can do what is asked.
    init(
        _ name: String, among configured: [ProviderConfiguration], aliases: [String: [ProviderID]],
        models: (ProviderConfiguration) -> [String]
    ) throws(Problem) {
        let own = name.hasPrefix("amas/") ? String(name.dropFirst(5)) : name
        if let chain = Self.chain(aliases[name], among: configured, models: models) {
            self.init(providers: chain)
            isOrdered = true
        } else if own == Self.automatic {
            self.init()
        } else if let strategy = RoutingStrategy(rawValue: own) {
            self.init(strategy: strategy)
        } else if configured.isEmpty {
            // Whatever the name is: the answer that nobody is configured says more than that there is no such model.
            self.init()
        } else {
            let parts = name.split(separator: "/", maxSplits: 1)
            let named = configured.filter { provider in
                let models = models(provider)
                if provider.id.text == name { return !models.isEmpty }
                let isOwner = parts.count == 2 && parts[0] == provider.id.text
                return models.contains { $0 == name || isOwner && parts[1] == $0 }
            }
            guard !named.isEmpty else {
                let known = Self.names(of: configured, aliases: aliases, models: models).map(\.name).joined(
                    separator: ", ")
                throw Problem(.modelNotFound, "unknown model; available models: \(known)")
            }
            self.init(providers: named.map(\.id))
        }
    }

    /// Those providers of an alias that have a suitable model; nil if there are none.
    private static func chain(
        _ alias: [ProviderID]?, among configured: [ProviderConfiguration], models: (ProviderConfiguration) -> [String]
    ) -> [ProviderID]? {
        let able = alias?.filter { id in configured.contains { $0.id == id && !models($0).isEmpty } }
        return able?.isEmpty == false ? able : nil
    }

    /// What a request may say, with who is behind it: `auto`, `amas/` and a strategy, a provider and one of its models.
    static func names(
        of providers: [ProviderConfiguration], aliases: [String: [ProviderID]],
        models: (ProviderConfiguration) -> [String]
    ) -> [(name: String, owner: String)] {
        let able = providers.filter { !models($0).isEmpty }
        guard !able.isEmpty else { return [] }
        let own =
            [automatic] + RoutingStrategy.allCases.map { "amas/\($0.rawValue)" }
            + aliases.filter { chain($0.value, among: able, models: models) != nil }.keys.sorted()
        return own.map { ($0, "amas") }
            + able.flatMap { provider in models(provider).map { ("\(provider.id)/\($0)", provider.id.text) } }
    }
}

extension ProviderConfiguration {
    var chatModels: [String] { [model] }
    var embeddingModels: [String] { embeddingModel.map { [$0] } ?? [] }
}

package import APICore
package import Providers

/// Who may answer, by the name that a request gives as its model.
package struct ModelChoice {
    /// Nil: the configured one.
    package var strategy: RoutingStrategy?
    /// Nil: all.
    package var providers: [ProviderID]?
    /// The chat model of each provider whose default model is not meant.
    package var models: [ProviderID: String] = [:]
    /// Whether `providers` is an alias's chain.
    package var isOrdered = false

    /// Any provider, as the configured strategy orders them.
    package static let automatic = "auto"

    private init(strategy: RoutingStrategy? = nil, providers: [ProviderID]? = nil) {
        self.strategy = strategy
        self.providers = providers
    }

    /// Finds what ``names(of:models:)`` lists, and shorter: a strategy, a provider, or a model, whoever has it.
    /// - Parameter models: those of a provider that can do what is asked.
    package init(
        _ name: String, among configured: [ProviderConfiguration], aliases: [String: ModelAlias],
        models: (ProviderConfiguration) -> [String]
    ) throws(Problem) {
        let own = name.hasPrefix("amas/") ? String(name.dropFirst(5)) : name
        if let chain = Self.chain(aliases[name], among: configured, models: models) {
            self.init(providers: chain)
            self.models = aliases[name]?.models ?? [:]
            isOrdered = true
        } else if own == Self.automatic {
            self.init()
        } else if let strategy = RoutingStrategy(rawValue: own) {
            self.init(strategy: strategy)
        } else if configured.isEmpty {
            // Whatever the name is: the answer that nobody is configured says more than that there is no such model.
            self.init()
        } else {
            self.init(providers: [])
            let (owner, ownersModel) = ProviderID.splitting(name)
            for provider in configured {
                let offered = models(provider)
                if provider.id.text == name {
                    if !offered.isEmpty { providers?.append(provider.id) }
                } else if let model = offered.first(where: { $0 == name || provider.id == owner && $0 == ownersModel })
                {
                    providers?.append(provider.id)
                    if !provider.isNamed(model) { self.models[provider.id] = model }
                }
            }
            if providers?.isEmpty == true {
                let known = Self.names(of: configured, aliases: aliases, models: models).map(\.name).joined(
                    separator: ", ")
                throw Problem(.modelNotFound, "unknown model; available models: \(known)")
            }
        }
    }

    /// Those providers of an alias that have a suitable model; nil if there are none.
    private static func chain(
        _ alias: ModelAlias?, among configured: [ProviderConfiguration], models: (ProviderConfiguration) -> [String]
    ) -> [ProviderID]? {
        let able = alias?.providers.filter { id in configured.contains { $0.id == id && !models($0).isEmpty } }
        return able?.isEmpty == false ? able : nil
    }

    /// What a request may say, with who is behind it: `auto`, `amas/` and a strategy, a provider and one of its models.
    package static func names(
        of providers: [ProviderConfiguration], aliases: [String: ModelAlias],
        models: (ProviderConfiguration) -> [String]
    ) -> [(name: String, owner: String)] {
        let able = providers.filter { !models($0).isEmpty }
        guard !able.isEmpty else { return [] }
        let own =
            [automatic] + RoutingStrategy.allCases.map { "amas/\($0.rawValue)" }
            + aliases.filter { chain($0.value, among: able, models: models) != nil }.keys.sorted()
        var names: [(name: String, owner: String)] = own.map { ($0, "amas") }
        for provider in able {
            var seen: Set<String> = []
            for model in models(provider) {
                let isPublic = ProviderConfiguration.publicName(of: model) == model
                let name = isPublic ? model : provider.serving(model)?.modelName
                guard let name, seen.insert(name).inserted else { continue }
                names.append(("\(provider.id)/\(name)", provider.id.text))
            }
        }
        return names
    }
}

extension ProviderConfiguration {
    package var chatModels: [String] {
        var names = [self.model]
        if self.modelName != self.model { names.append(self.modelName) }
        for other in self.otherModels { names += other.chatModels }
        return names
    }

    package var embeddingModels: [String] { self.embeddingModel.map { [$0] } ?? [] }
}

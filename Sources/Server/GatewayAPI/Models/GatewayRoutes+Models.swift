import APICore
import APISupport
import JSON
import Providers

extension GatewayRoutes {
    /// `GET /v1/models`: the names that a request may give, as long as somebody is behind them.
    func listModels(_ call: Call) async throws(Problem) -> Answer {
        let models = try allowedModels(call)
        let aliases = try allowedAliases(call)
        return .json { json in
            json.field("object", "list")
            json.name("data")
            json.array(
                of: ModelChoice.names(of: usableProviders, aliases: aliases, models: models)
            ) { json, model in
                json.object { Self.model(model.name, of: model.owner, &$0) }
            }
        }
    }

    /// `GET /v1/models/{model*}`: every name that a request may give, the short ones too.
    func readModel(_ call: Call) async throws(Problem) -> Answer {
        let (name, providers) = (call.parameters[0], usableProviders)
        guard !providers.isEmpty else { throw Problem(.modelNotFound, "no provider is available") }
        let choice = try ModelChoice(
            name, among: providers, aliases: allowedAliases(call), models: allowedModels(call))
        let owner = choice.providers?.count == 1 ? choice.providers?.first?.text : nil
        return .json { Self.model(name, of: owner ?? "amas", &$0) }
    }

    private var usableProviders: [ProviderConfiguration] {
        let usable = router.overview.filter { provider in
            let (keys, standing) = (provider.configuration.keys, provider.standing)
            return !standing.isDisabled && standing.breaker != .open
                && (keys.isEmpty || keys.contains { standing.keys[$0.fingerprint]?.isDisabled != true })
        }
        return usable.map(\.configuration)
    }

    private func allowedAliases(_ call: Call) throws(Problem) -> [String: ModelAlias] {
        let account = try account(of: call)
        return router.settings.aliases.filter { _, alias in
            router.providers.contains { provider in
                alias.providers.contains(provider.id)
                    && (provider.serving(alias.models[provider.id]).map(account.allows(chatModelOf:)) == true
                        || provider.embeddingModels.contains(where: account.allows(model:)))
            }
        }
    }

    private func allowedModels(_ call: Call) throws(Problem) -> (ProviderConfiguration) -> [String] {
        let account = try account(of: call)
        let settings = router.settings
        return { provider in
            (provider.chatModels + provider.embeddingModels).filter {
                account.allows(model: $0, of: provider, settings)
            }
        }
    }

    private static func model(_ name: String, of owner: String, _ json: inout JSONWriter) {
        json.field("id", name)
        json.field("object", "model")
        // When a vendor made its model is not known here, and clients want a number.
        json.field("created", 0)
        json.field("owned_by", owner)
    }
}

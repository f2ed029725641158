import Providers

extension SettingReader {
    /// `router.model_aliases`: entries such as `gpt-4o=openai groq`.
    mutating func modelAliases(of providers: [ProviderConfiguration]) -> [String: ModelAlias] {
        let key = "router.model_aliases"
        var aliases: [String: ModelAlias] = [:]
        for (name, value) in pairs(key, example: "gpt-4o=openai groq") {
            var alias = ModelAlias(providers: [])
            for target in value.split(separator: " ") {
                let (id, model) = ProviderID.splitting(String(target))
                guard let provider = providers.first(where: { $0.id == id }) else {
                    report(key, "\(name) names \(id), which is not a configured provider")
                    continue
                }
                if provider.serving(model) == nil {
                    report(key, "\(name) names \(target), which is not a configured chat model")
                } else if !alias.providers.contains(id) {
                    alias.providers.append(id)
                    alias.models[id] = model
                } else if alias.models[id] != model {
                    report(key, "\(name) names two models of \(id); an alias can have one model of each provider")
                }
            }
            aliases[name] = alias
        }
        return aliases
    }

    mutating func priceList(_ key: String, read: (String) -> String?) -> PriceList {
        let path = text(key)
        guard !path.isEmpty else { return PriceList() }
        guard let content = read(path) else {
            report(key, "cannot be read: \(path)")
            return PriceList()
        }
        do {
            return try PriceList(reading: Array(content.utf8))
        } catch {
            report(key, "\(path): \(error)")
            return PriceList()
        }
    }

    /// `router.daily_usd_by_key`: entries such as `KEY_ID=2.50`.
    mutating func dailyLimitsByKey() -> [String: MicroUSD] {
        let key = "router.daily_usd_by_key"
        var limits: [String: MicroUSD] = [:]
        for (id, value) in pairs(key, example: "KEY_ID=2.50") {
            guard let amount = Self.amount(value) else {
                report(key, "\(id) must have an amount from 0 to 1000000000, not \(value)")
                continue
            }
            limits[id] = amount
        }
        return limits
    }

    private mutating func pairs(_ key: String, example: String) -> [(name: String, value: String)] {
        list(key).compactMap { entry in
            let parts = entry.split(separator: "=", maxSplits: 1).map {
                $0.split(separator: " ").joined(separator: " ")
            }
            if parts.count == 2, !parts.contains("") { return (parts[0], parts[1]) }
            report(key, "must have entries such as \"\(example)\", not \"\(entry)\"")
            return nil
        }
    }
}

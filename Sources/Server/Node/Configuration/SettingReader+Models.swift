import Providers

extension SettingReader {
    /// `router.model_aliases`: entries such as `gpt-4o=openai groq`.
    mutating func modelAliases(of providers: [ProviderConfiguration]) -> [String: [ProviderID]] {
        let key = "router.model_aliases"
        var aliases: [String: [ProviderID]] = [:]
        for (name, value) in pairs(key, example: "gpt-4o=openai groq") {
            var chain: [ProviderID] = []
            for id in value.split(separator: " ").map({ ProviderID(String($0)) }) where !chain.contains(id) {
                if !providers.contains(where: { $0.id == id }) {
                    report(key, "\(name) names \(id), which is not a configured provider")
                }
                chain.append(id)
            }
            aliases[name] = chain
        }
        return aliases
    }

    /// `router.daily_usd_by_key`: entries such as `KEY_ID=2.50`.
    mutating func dailyLimitsByKey() -> [String: MicroUSD] {
        let key = "router.daily_usd_by_key"
        var limits: [String: MicroUSD] = [:]
        for (id, value) in pairs(key, example: "KEY_ID=2.50") {
            guard let dollars = Double(value), (0...1_000_000_000).contains(dollars) else {
                report(key, "\(id) must have an amount from 0 to 1000000000, not \(value)")
                continue
            }
            limits[id] = MicroUSD(Int64((dollars * 1_000_000).rounded()))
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

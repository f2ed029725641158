import Egress
import Providers

extension NodeConfiguration: CustomStringConvertible {
    /// All settings in force, as YAML, secrets masked.
    public var description: String { effectiveSettings.yaml }

    /// The providers as a YAML block, with what the catalogue has filled in and without their keys.
    var shownProviders: String { providers.flatMap(Self.lines).map { "\n" + $0 }.joined() }

    var shownMembers: String {
        members.map { "\n    - {id: \($0.id), name: \(EffectiveSettings.scalar($0.name)), peer: \"\($0.peer)\"}" }.joined()
    }

    private static func lines(of provider: ProviderConfiguration) -> [String] {
        let seconds = [
            ("connect", provider.deadlines.connect), ("first_byte", provider.deadlines.firstByte),
            ("idle", provider.deadlines.idle), ("total", provider.deadlines.total),
        ]
        var lines = [
            "tier: \(provider.tier)", "base_url: \"\(provider.baseURL)\"",
            "# with \(provider.keys.count == 1 ? "1 key" : "\(provider.keys.count) keys")",
        ]
        if let platform = provider.platform { lines.append("platform: \(platform.rawValue)") }
        lines += provider.headerNames.map { "# with the header \($0)" }
        lines += modelFields(of: provider)
        lines += seconds.map { "\($0)_timeout_seconds: \($1 / .seconds(1))" }
        if !provider.otherModels.isEmpty { lines.append("models:") }
        lines += provider.otherModels.map { "  - {\(modelFields(of: $0).joined(separator: ", "))}" }
        return ["  - id: \(provider.id)"] + lines.map { "    \($0)" }
    }

    private static func modelFields(of provider: ProviderConfiguration) -> [String] {
        func price(_ amount: MicroUSD) -> String { provider.price.isKnown ? "\(amount.dollars)" : "null" }
        var fields = [
            "model: \"\(provider.model)\"", "dialect: \(provider.dialect.rawValue)",
            "input_usd_per_million_tokens: \(price(provider.price.inputPerMillionTokens))",
            "output_usd_per_million_tokens: \(price(provider.price.outputPerMillionTokens))",
        ]
        if provider.modelName != provider.model { fields.append("model_name: \"\(provider.modelName)\"") }
        if let weight = provider.weight { fields.append("weight: \(weight)") }
        return fields
    }
}

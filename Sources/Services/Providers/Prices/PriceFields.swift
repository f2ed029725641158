/// The fields of a provider's settings that hold the prices of one service tier.
struct TierFields: Sendable {
    let tier: ServiceTier
    let input: PriceList.Key
    let output: PriceList.Key
    let cachedInput: PriceList.Key

    static let all = [
        TierFields(tier: .flex, input: .flexInput, output: .flexOutput, cachedInput: .flexCachedInput),
        TierFields(tier: .priority, input: .priorityInput, output: .priorityOutput, cachedInput: .priorityCachedInput),
        TierFields(tier: .fast, input: .fastInput, output: .fastOutput, cachedInput: .fastCachedInput),
        TierFields(
            tier: .ultrafast, input: .ultrafastInput, output: .ultrafastOutput, cachedInput: .ultrafastCachedInput),
    ]
}

extension PriceList {
    static let validFactors = 0.01...100.0
    static let factorKeys: [Key] = [.priceFactor, .regionalPriceFactor, .usInferencePriceFactor]
    private static let tierKeys: [Key] = TierFields.all.flatMap { [$0.input, $0.output, $0.cachedInput] }
    /// The keys of `ProviderSettings.additionalPrices`.
    static let additionalKeys: [Key] = tierKeys + [Key.audioInput, Key.audioOutput] + factorKeys
}

extension ProviderSettings {
    /// Whether `base_url` is a Vertex location other than `global`, or one of OpenAI's hosts for data residency.
    var hasRegionalEndpoint: Bool {
        let segments = (baseURL ?? "").lowercased().split(separator: "/")
        if let location = segments.drop(while: { $0 != "locations" }).dropFirst().first { return location != "global" }
        return segments.dropFirst().first?.hasSuffix(".api.openai.com") == true
    }
}

import JSON

/// Converts LiteLLM's `model_prices_and_context_window.json` to a price list.
public struct LiteLLMImport: Sendable {
    public enum SkipReason: String, Error, Sendable, CaseIterable {
        case otherMode = "not a chat or embedding model"
        case noVendor = "litellm_provider is missing or not a lowercase name"
        case noPrice = "no price per token"
        case invalidPrice = "a price is not a number from 0 to 0.01 USD per token"
        case tiers = "more than two price tiers, or an incomplete tier"
        case reasoningPrice = "a separate price for reasoning tokens"
        case duplicate = "also listed with the vendor's prefix"
    }

    private static let input = "input_cost_per_token"
    private static let output = "output_cost_per_token"
    private static let regionalFactors = [
        "regional_endpoint_uplift_multiplier", "regional_processing_uplift_multiplier_eu",
        "regional_processing_uplift_multiplier_us",
    ]

    public private(set) var prices = PriceList()
    /// The names of the entries that were not imported.
    public private(set) var skipped: [SkipReason: [String]] = [:]

    public init(_ bytes: [UInt8]) throws(PriceListError) {
        let list = try PriceList.document(bytes)
        for member in list.members {
            do throws(SkipReason) {
                let entry = try Self.entry(member.value)
                guard let provider = member.value["litellm_provider"]?.stringValue, !provider.isEmpty,
                    provider.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789_-".contains)
                else { throw .noVendor }
                let prefix = Self.vendor(provider) + "/"
                let id = member.name.hasPrefix(prefix) ? member.name : prefix + member.name
                if id != member.name, let other = list[id], (try? Self.entry(other)) != nil { throw .duplicate }
                prices.entries[id] = entry
            } catch {
                skipped[error, default: []].append(member.name)
            }
        }
    }

    /// LiteLLM divides some vendors by API or by model family.
    private static func vendor(_ provider: String) -> String {
        if provider.hasPrefix("vertex_ai") { return "vertex_ai" }
        return ["bedrock_converse": "bedrock", "cohere_chat": "cohere"][provider] ?? provider
    }

    private static func entry(_ model: JSONValue) throws(SkipReason) -> PriceList.Entry {
        switch model["mode"]?.stringValue {
        case "chat", "responses": return try chatEntry(model)
        case "embedding":
            guard let price = try dollars(model[input]), price > 0 else { throw .noPrice }
            return [.embeddingUSDPerMillionTokens: price]
        default: throw .otherMode
        }
    }

    private static func chatEntry(_ model: JSONValue) throws(SkipReason) -> PriceList.Entry {
        let tiers = model["tiered_pricing"]?.arrayValue ?? []
        func price(_ field: String) throws(SkipReason) -> Double? { try dollars(tiers.first?[field] ?? model[field]) }
        // The list also has zeros for models whose price is unknown or not per token.
        guard let inputPrice = try price(input), let outputPrice = try price(output), inputPrice + outputPrice > 0
        else { throw .noPrice }
        if let reasoning = try price("output_cost_per_reasoning_token"), reasoning != outputPrice {
            throw .reasoningPrice
        }
        var entry: PriceList.Entry = [.inputUSDPerMillionTokens: inputPrice, .outputUSDPerMillionTokens: outputPrice]
        let cacheHit = try price("input_cost_per_token_cache_hit")
        entry[.cachedInputUSDPerMillionTokens] = try price("cache_read_input_token_cost") ?? cacheHit
        entry[.cacheWriteUSDPerMillionTokens] = try price("cache_creation_input_token_cost")
        entry[.longCacheWriteUSDPerMillionTokens] = try price("cache_creation_input_token_cost_above_1hr")
        entry[.audioInput] = try price("input_cost_per_audio_token")
        entry[.audioOutput] = try price("output_cost_per_audio_token")
        entry[.regionalPriceFactor] = regionalFactors.compactMap { factor(model[$0]) }.max()
        entry[.usInferencePriceFactor] = factor(model["provider_specific_entry"]?["us"])
        if let fast = factor(model["provider_specific_entry"]?["fast"]) {
            entry[.fastInput] = try dollars(.number(inputPrice * fast / 1e6))
            entry[.fastOutput] = try dollars(.number(outputPrice * fast / 1e6))
        }
        for fields in TierFields.all {
            let suffix = "_" + fields.tier.rawValue
            guard let tierInput = try price(input + suffix), let tierOutput = try price(output + suffix) else {
                continue
            }
            entry[fields.input] = tierInput
            entry[fields.output] = tierOutput
            entry[fields.cachedInput] = try price("cache_read_input_token_cost" + suffix)
        }

        let listed = tiers.dropFirst().map {
            Tier(tokens: $0["range"]?[0]?.numberValue, input: $0[input], output: $0[output])
        }
        let upper = listed.isEmpty ? thresholdTiers(model) : listed
        guard let tier = upper.first else { return entry }
        guard upper.count == 1, let tokens = tier.tokens, PriceList.validTokens.contains(tokens),
            let longInput = try dollars(tier.input), let longOutput = try dollars(tier.output)
        else { throw .tiers }
        entry[.longPromptTokens] = tokens
        entry[.longPromptInputUSDPerMillionTokens] = longInput
        entry[.longPromptOutputUSDPerMillionTokens] = longOutput
        return entry
    }

    /// The prices of a call whose input exceeds `tokens`.
    private struct Tier {
        let tokens: Double?
        let input: JSONValue?
        let output: JSONValue?
    }

    /// Reads fields such as `input_cost_per_token_above_200k_tokens`.
    private static func thresholdTiers(_ model: JSONValue) -> [Tier] {
        guard case .object(let fields) = model else { return [] }
        let prefix = "\(input)_above_"
        let suffix = "_tokens"
        return fields.members.filter { $0.name.hasPrefix(prefix) && $0.name.hasSuffix(suffix) }.map { field in
            let size = field.name.dropFirst(prefix.count).dropLast(suffix.count)
            let tokens = size.hasSuffix("k") ? Double(size.dropLast()).map { $0 * 1_000 } : Double(size)
            return Tier(tokens: tokens, input: field.value, output: model["\(output)_above_\(size)\(suffix)"])
        }
    }

    private static func factor(_ value: JSONValue?) -> Double? {
        value?.numberValue.flatMap { PriceList.validFactors.contains($0) ? $0 : nil }
    }

    /// Converts dollars per token to dollars per million tokens, rounded to a millionth of a dollar.
    private static func dollars(_ perToken: JSONValue?) throws(SkipReason) -> Double? {
        guard let perToken, perToken != .null else { return nil }
        guard let number = perToken.numberValue else { throw .invalidPrice }
        let dollars = (number * 1e12).rounded() / 1e6
        guard PriceList.validDollars.contains(dollars) else { throw .invalidPrice }
        return dollars
    }
}

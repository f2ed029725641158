import Egress
import FoundationEssentials

extension ProviderCheck {
    mutating func checkedPrice() -> ProviderPrice {
        if (settings.inputUSDPerMillionTokens == nil) != (settings.outputUSDPerMillionTokens == nil) {
            report("input_usd_per_million_tokens", "and output_usd_per_million_tokens must be set together")
        }
        var price = ProviderPrice(
            inputPerMillionTokens: checkedAmount("input_usd_per_million_tokens", settings.inputUSDPerMillionTokens),
            outputPerMillionTokens: checkedAmount("output_usd_per_million_tokens", settings.outputUSDPerMillionTokens))
        price.cachedInputPerMillionTokens = settings.cachedInputUSDPerMillionTokens.map {
            checkedAmount("cached_input_usd_per_million_tokens", $0)
        }
        price.cacheWritePerMillionTokens = settings.cacheWriteUSDPerMillionTokens.map {
            checkedAmount("cache_write_usd_per_million_tokens", $0)
        }
        price.longCacheWritePerMillionTokens = settings.longCacheWriteUSDPerMillionTokens.map {
            checkedAmount("cache_write_1h_usd_per_million_tokens", $0)
        }
        let (input, output) = (
            settings.longPromptInputUSDPerMillionTokens, settings.longPromptOutputUSDPerMillionTokens
        )
        if let tokens = checkedCount("long_prompt_tokens", settings.longPromptTokens), let input, let output {
            price.longPrompt = ProviderPrice.LongPrompt(
                tokens: tokens, inputPerMillionTokens: checkedAmount("long_prompt_input_usd_per_million_tokens", input),
                outputPerMillionTokens: checkedAmount("long_prompt_output_usd_per_million_tokens", output))
        } else if settings.longPromptTokens != nil || input != nil || output != nil {
            report("long_prompt_tokens", "and both long_prompt prices must be set together")
        }
        price.isKnown = settings.inputUSDPerMillionTokens != nil
        price.audioInputPerMillionTokens = checkedAmount(.audioInput)
        price.audioOutputPerMillionTokens = checkedAmount(.audioOutput)
        for fields in TierFields.all { price.tiers[fields.tier] = checkedTierPrices(fields) }
        let regionalFactor = checkedFactor(.regionalPriceFactor)
        price.factor = checkedFactor(.priceFactor) * (settings.hasRegionalEndpoint ? regionalFactor : 1)
        price.usInferenceFactor = checkedFactor(.usInferencePriceFactor)
        return price
    }

    private mutating func checkedTierPrices(_ fields: TierFields) -> ProviderPrice.Tier? {
        let input = checkedAmount(fields.input)
        let output = checkedAmount(fields.output)
        let cached = checkedAmount(fields.cachedInput)
        if let input, let output {
            return ProviderPrice.Tier(
                inputPerMillionTokens: input, outputPerMillionTokens: output, cachedInputPerMillionTokens: cached)
        }
        if input != nil || output != nil || cached != nil {
            report(fields.input.rawValue, "and \(fields.output.rawValue) must be set together")
        }
        return nil
    }

    private mutating func checkedFactor(_ key: PriceList.Key) -> Double {
        let factor = settings.additionalPrices[key] ?? 1
        if !PriceList.validFactors.contains(factor) { report(key.rawValue, "must be 0.01 to 100") }
        return factor
    }

    private mutating func checkedAmount(_ key: PriceList.Key) -> MicroUSD? {
        guard let dollars = settings.additionalPrices[key] else { return nil }
        return checkedAmount(key.rawValue, dollars)
    }

    /// Without a price of its own, embedding costs as much as chat input.
    mutating func checkedEmbeddingPrice(chat: ProviderPrice) -> ProviderPrice {
        let own = settings.embeddingUSDPerMillionTokens.map { checkedAmount("embedding_usd_per_million_tokens", $0) }
        var price = ProviderPrice(
            inputPerMillionTokens: own ?? chat.inputPerMillionTokens, outputPerMillionTokens: .zero)
        price.isKnown = own != nil || chat.isKnown
        price.isBorrowed = own == nil && chat.inputPerMillionTokens > .zero
        price.factor = settings.additionalPrices[.priceFactor] ?? 1
        return price
    }

    private mutating func checkedAmount(_ field: String, _ dollars: Double?) -> MicroUSD {
        guard let dollars else { return .zero }
        guard PriceList.validDollars.contains(dollars) else {
            report(field, "must be 0 to 10000")
            return .zero
        }
        return MicroUSD(Int64((dollars * 1_000_000).rounded()))
    }

    mutating func checkedDeadlines() -> EgressDeadlines {
        let defaults = EgressDeadlines()
        let deadlines = EgressDeadlines(
            connect: checkedTimeout("connect_timeout_seconds", settings.connectTimeoutSeconds) ?? defaults.connect,
            firstByte: checkedTimeout("first_byte_timeout_seconds", settings.firstByteTimeoutSeconds)
                ?? defaults.firstByte,
            idle: checkedTimeout("idle_timeout_seconds", settings.idleTimeoutSeconds) ?? defaults.idle,
            // Long answers take minutes; whoever asks sets the time for all attempts together.
            total: checkedTimeout("total_timeout_seconds", settings.totalTimeoutSeconds) ?? limits.longestTimeout)
        if deadlines.total < max(deadlines.connect, deadlines.firstByte) {
            report("total_timeout_seconds", "is shorter than the connect or first-byte timeout")
        }
        return deadlines
    }

    private mutating func checkedTimeout(_ field: String, _ seconds: Double?) -> Duration? {
        guard let seconds else { return nil }
        guard seconds > 0, seconds.isFinite, .seconds(seconds) <= limits.longestTimeout else {
            report(field, "must be more than 0 and at most \(limits.longestTimeout.components.seconds)")
            return nil
        }
        return .seconds(seconds)
    }

    mutating func checkedCount(_ field: String, _ count: Int?) -> Int? {
        if let count, !(1...limits.configuredCount).contains(count) {
            report(field, "must be 1 to \(limits.configuredCount)")
        }
        return count
    }

    mutating func checkedOutputTokens() -> Int? {
        guard let tokens = settings.maxOutputTokens else { return nil }
        if !(1...limits.outputTokens).contains(tokens) {
            report("max_output_tokens", "must be 1 to \(limits.outputTokens)")
        }
        return tokens
    }

    mutating func checkedDeprecation() -> Date? {
        guard let text = settings.deprecatedAfter else { return nil }
        let day = text.utf8.count == 10 ? try? Date(text, strategy: .iso8601.year().month().day()) : nil
        if day == nil { report("deprecated_after", "must be a date such as 2026-07-24") }
        return day
    }
}

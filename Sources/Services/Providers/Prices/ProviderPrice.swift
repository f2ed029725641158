/// What a provider charges for one model.
public struct ProviderPrice: Sendable, Hashable {
    public var inputPerMillionTokens: MicroUSD
    public var outputPerMillionTokens: MicroUSD
    /// The default is the input price.
    public var cachedInputPerMillionTokens: MicroUSD?
    /// The default is 1.25 times the input price.
    public var cacheWritePerMillionTokens: MicroUSD?
    /// The price of a write that is kept for an hour. The default is twice the input price.
    public var longCacheWritePerMillionTokens: MicroUSD?
    public var audioInputPerMillionTokens: MicroUSD?
    public var audioOutputPerMillionTokens: MicroUSD?
    public var longPrompt: LongPrompt?
    public var tiers: [ServiceTier: Tier] = [:]
    /// Multiplies every cost, as for a regional endpoint or a discount.
    public var factor = 1.0
    public var usInferenceFactor = 1.0
    /// False if neither the configuration, the imported list nor the catalogue has a price. Calls then cost zero.
    public var isKnown = true
    /// Whether this is the price of another model.
    var isBorrowed = false

    /// The prices of a whole call whose input has more than `tokens`. Cached input keeps its discount.
    public struct LongPrompt: Sendable, Hashable {
        public var tokens: Int
        public var inputPerMillionTokens: MicroUSD
        public var outputPerMillionTokens: MicroUSD
    }

    /// The prices of a service tier. All other prices change in proportion.
    public struct Tier: Sendable, Hashable {
        public var inputPerMillionTokens: MicroUSD
        public var outputPerMillionTokens: MicroUSD
        public var cachedInputPerMillionTokens: MicroUSD?
    }

    public init(inputPerMillionTokens: MicroUSD, outputPerMillionTokens: MicroUSD) {
        self.inputPerMillionTokens = inputPerMillionTokens
        self.outputPerMillionTokens = outputPerMillionTokens
    }

    public static let free = ProviderPrice(inputPerMillionTokens: .zero, outputPerMillionTokens: .zero)

    public func cost(of usage: TokenUsage) -> MicroUSD {
        let rates = rates(for: usage)
        let read = min(usage.cachedInput ?? 0, usage.input)
        let written = min(usage.cacheWrite ?? 0, usage.input - read)
        let writtenForLong = min(usage.longCacheWrite ?? 0, written)
        let audioInput = min(usage.audioInput, usage.input - read - written)
        let audioOutput = min(usage.audioOutput, usage.output)
        var total = Int128(usage.input - read - written - audioInput) * Int128(rates.input)
        func add(_ tokens: Int, at rate: Int64) { total += Int128(tokens) * Int128(rate) }
        add(read, at: rates.cacheRead)
        add(written - writtenForLong, at: rates.cacheWrite)
        add(writtenForLong, at: rates.longCacheWrite)
        add(audioInput, at: rates.audioInput)
        add(usage.output - audioOutput, at: rates.output)
        add(audioOutput, at: rates.audioOutput)
        let multiplier = usage.isUSInference ? factor * usInferenceFactor : factor
        if multiplier != 1 { total = total * Int128(Int64((multiplier * 1e6).rounded())) / 1_000_000 }
        return MicroUSD(picodollars: total)
    }

    /// Whether `cost` has to substitute another price for one that this usage needs.
    func isApproximate(for usage: TokenUsage) -> Bool {
        if isBorrowed { return true }
        if usage.tier != nil, prices(of: usage.tier) == nil { return true }
        if usage.audioInput > 0, audioInputPerMillionTokens == nil { return true }
        return usage.audioOutput > 0 && audioOutputPerMillionTokens == nil
    }

    private func prices(of tier: ServiceTier?) -> Tier? {
        guard let tier else { return nil }
        // OpenAI has both names for one tier.
        return tiers[tier] ?? (tier == .fast ? tiers[.priority] : nil)
    }

    private func rates(for usage: TokenUsage) -> Rates {
        let input = inputPerMillionTokens.amount
        let output = outputPerMillionTokens.amount
        var rates = Rates(
            input: input, cacheRead: cachedInputPerMillionTokens?.amount ?? input,
            cacheWrite: cacheWritePerMillionTokens?.amount ?? input * 5 / 4,
            longCacheWrite: longCacheWritePerMillionTokens?.amount ?? input * 2,
            audioInput: audioInputPerMillionTokens?.amount ?? input, output: output,
            audioOutput: audioOutputPerMillionTokens?.amount ?? output)
        if let tier = prices(of: usage.tier) {
            rates.scale(from: self, toInput: tier.inputPerMillionTokens, output: tier.outputPerMillionTokens)
            if let cached = tier.cachedInputPerMillionTokens { rates.cacheRead = cached.amount }
        }
        if let long = longPrompt, usage.input > long.tokens {
            rates.scale(from: self, toInput: long.inputPerMillionTokens, output: long.outputPerMillionTokens)
        }
        return rates
    }
}

/// The prices of one call in micro-dollars per million tokens, which equal picodollars per token.
private struct Rates {
    var input: Int64
    var cacheRead: Int64
    var cacheWrite: Int64
    var longCacheWrite: Int64
    var audioInput: Int64
    var output: Int64
    var audioOutput: Int64

    /// Multiplies each rate by the ratio of the new input or output price to the standard one.
    mutating func scale(from standard: ProviderPrice, toInput newInput: MicroUSD, output newOutput: MicroUSD) {
        func scaled(_ rate: Int64, _ old: MicroUSD, _ new: MicroUSD) -> Int64 {
            old.amount == 0 ? new.amount : Int64(clamping: Int128(rate) * Int128(new.amount) / Int128(old.amount))
        }
        let oldInput = standard.inputPerMillionTokens
        input = scaled(input, oldInput, newInput)
        cacheRead = scaled(cacheRead, oldInput, newInput)
        cacheWrite = scaled(cacheWrite, oldInput, newInput)
        longCacheWrite = scaled(longCacheWrite, oldInput, newInput)
        audioInput = scaled(audioInput, oldInput, newInput)
        output = scaled(output, standard.outputPerMillionTokens, newOutput)
        audioOutput = scaled(audioOutput, standard.outputPerMillionTokens, newOutput)
    }
}

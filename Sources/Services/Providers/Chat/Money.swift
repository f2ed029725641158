/// An amount in millionths of a US dollar. Whole numbers, so that sums are exact and equal on every node.
public struct MicroUSD: Sendable, Hashable, Comparable, AdditiveArithmetic, CustomStringConvertible {
    public let amount: Int64

    public init(_ amount: Int64) { self.amount = amount }

    public static let zero = MicroUSD(0)
    public static func < (left: MicroUSD, right: MicroUSD) -> Bool { left.amount < right.amount }

    /// Saturates instead of trapping: amounts come from what providers report.
    public static func + (left: MicroUSD, right: MicroUSD) -> MicroUSD {
        let (sum, overflow) = left.amount.addingReportingOverflow(right.amount)
        return MicroUSD(overflow ? (left.amount < 0 ? .min : .max) : sum)
    }

    public static func - (left: MicroUSD, right: MicroUSD) -> MicroUSD {
        let (difference, overflow) = left.amount.subtractingReportingOverflow(right.amount)
        return MicroUSD(overflow ? (left.amount < 0 ? .min : .max) : difference)
    }

    /// For display; sums are made of ``amount``.
    public var dollars: Double { Double(amount) / 1_000_000 }

    /// In dollars, never with an exponent.
    var decimal: String {
        let fraction = String(1_000_000 + amount % 1_000_000).dropFirst().reversed().drop { $0 == "0" }.reversed()
        return "\(amount / 1_000_000).\(fraction.isEmpty ? "0" : String(fraction))"
    }

    public var description: String { "\(amount) µUSD" }
}

/// Tokens of one call, as the provider counts them.
public struct TokenUsage: Sendable, Hashable {
    public var input: Int
    public var output: Int
    /// Of the input, those served from the provider's cache, where it says.
    public var cachedInput: Int?
    /// Of the output, those spent on reasoning, where it says.
    public var reasoning: Int?
    /// The input tokens that were written to the provider's prompt cache.
    public var cacheWrite: Int?
    /// The part of `cacheWrite` that the provider keeps for an hour.
    public var longCacheWrite: Int?

    /// Counts that no provider should send become the nearest that one could: sums of them stay far from overflowing.
    public init(
        input: Int, output: Int, cachedInput: Int? = nil, reasoning: Int? = nil, cacheWrite: Int? = nil,
        longCacheWrite: Int? = nil
    ) {
        func bounded(_ count: Int) -> Int { min(max(0, count), Self.greatestCount) }
        self.input = bounded(input)
        self.output = bounded(output)
        self.cachedInput = cachedInput.map(bounded)
        self.reasoning = reasoning.map(bounded)
        self.cacheWrite = cacheWrite.map(bounded)
        self.longCacheWrite = longCacheWrite.map(bounded)
    }

    private static let greatestCount = 1_000_000_000

    /// With at least the output of an estimate. Its input replaces only a placeholder, which is 0 or 1.
    func raised(to estimate: TokenUsage) -> TokenUsage {
        TokenUsage(
            input: input > 1 ? input : estimate.input, output: max(output, estimate.output), cachedInput: cachedInput,
            reasoning: reasoning, cacheWrite: cacheWrite, longCacheWrite: longCacheWrite)
    }

    /// Saturates.
    public static func + (left: TokenUsage, right: TokenUsage) -> TokenUsage {
        TokenUsage(
            input: add(left.input, right.input), output: add(left.output, right.output),
            cachedInput: add(left.cachedInput, right.cachedInput), reasoning: add(left.reasoning, right.reasoning),
            cacheWrite: add(left.cacheWrite, right.cacheWrite),
            longCacheWrite: add(left.longCacheWrite, right.longCacheWrite))
    }

    private static func add(_ left: Int, _ right: Int) -> Int {
        let (sum, overflow) = left.addingReportingOverflow(right)
        return overflow ? .max : sum
    }

    private static func add(_ left: Int?, _ right: Int?) -> Int? {
        left == nil && right == nil ? nil : add(left ?? 0, right ?? 0)
    }
}

/// What a provider charges.
public struct ProviderPrice: Sendable, Hashable {
    public var inputPerMillionTokens: MicroUSD
    public var outputPerMillionTokens: MicroUSD
    /// Nil: the same as other input.
    public var cachedInputPerMillionTokens: MicroUSD?
    /// The default is 1.25 times the input price.
    public var cacheWritePerMillionTokens: MicroUSD?
    /// The price of a write that is kept for an hour. The default is twice the input price.
    public var longCacheWritePerMillionTokens: MicroUSD?
    public var longPrompt: LongPrompt?

    /// The prices of a whole call whose input has more than `tokens`. Cached input keeps its discount.
    public struct LongPrompt: Sendable, Hashable {
        public var tokens: Int
        public var inputPerMillionTokens: MicroUSD
        public var outputPerMillionTokens: MicroUSD
    }

    public init(inputPerMillionTokens: MicroUSD, outputPerMillionTokens: MicroUSD) {
        self.inputPerMillionTokens = inputPerMillionTokens
        self.outputPerMillionTokens = outputPerMillionTokens
    }

    public static let free = ProviderPrice(inputPerMillionTokens: .zero, outputPerMillionTokens: .zero)

    /// Rounded half up to a whole micro-dollar, once, after the sum.
    public func cost(of usage: TokenUsage) -> MicroUSD {
        let long = longPrompt.flatMap { usage.input > $0.tokens ? $0 : nil }
        let usual = Int128(inputPerMillionTokens.amount)
        let input = long.map { Int128($0.inputPerMillionTokens.amount) } ?? usual
        let output = Int128((long?.outputPerMillionTokens ?? outputPerMillionTokens).amount)
        func scaled(_ price: MicroUSD?) -> Int128? { price.map { Int128($0.amount) * max(1, input) / max(1, usual) } }
        let read = min(usage.cachedInput ?? 0, usage.input)
        let written = min(usage.cacheWrite ?? 0, usage.input - read)
        let writtenForLong = min(usage.longCacheWrite ?? 0, written)
        var total = Int128(usage.input - read - written) * input
        total += Int128(read) * (scaled(cachedInputPerMillionTokens) ?? input)
        total += Int128(written - writtenForLong) * (scaled(cacheWritePerMillionTokens) ?? input * 5 / 4)
        total += Int128(writtenForLong) * (scaled(longCacheWritePerMillionTokens) ?? input * 2)
        total += Int128(usage.output) * output
        return MicroUSD(Int64(clamping: (total + 500_000) / 1_000_000))
    }
}

/// The tokens of one call, and what else its price depends on.
public struct TokenUsage: Sendable, Hashable {
    public var input: Int
    public var output: Int
    /// The input tokens that were read from the provider's prompt cache.
    public var cachedInput: Int?
    /// The output tokens that were spent on reasoning.
    public var reasoning: Int?
    /// The input tokens that were written to the provider's prompt cache.
    public var cacheWrite: Int?
    /// The part of `cacheWrite` that the provider keeps for an hour or longer.
    public var longCacheWrite: Int?
    /// The input tokens of audio that were not read from the cache.
    public var audioInput: Int
    public var audioOutput: Int
    /// Nil for the standard tier.
    public var tier: ServiceTier?
    /// Whether the provider reported that it kept the inference in the United States.
    public var isUSInference = false
    /// Whether these are not the provider's final counts.
    public var isEstimate = false

    private static let greatestCount = 1_000_000_000

    /// Clamps the counts, so that sums of them cannot overflow.
    public init(
        input: Int, output: Int, cachedInput: Int? = nil, reasoning: Int? = nil, cacheWrite: Int? = nil,
        longCacheWrite: Int? = nil, audioInput: Int? = nil, audioOutput: Int? = nil, tier: ServiceTier? = nil
    ) {
        func bounded(_ count: Int) -> Int { min(max(0, count), Self.greatestCount) }
        self.input = bounded(input)
        self.output = bounded(output)
        self.cachedInput = cachedInput.map(bounded)
        self.reasoning = reasoning.map(bounded)
        self.cacheWrite = cacheWrite.map(bounded)
        self.longCacheWrite = longCacheWrite.map(bounded)
        self.audioInput = bounded(audioInput ?? 0)
        self.audioOutput = bounded(audioOutput ?? 0)
        self.tier = tier
    }

    static func estimate(input: Int, output: Int) -> TokenUsage {
        var usage = TokenUsage(input: input, output: output)
        usage.isEstimate = true
        return usage
    }

    /// Replaces an input count that is missing. Some servers send 1 as a placeholder until the response is complete.
    func withInput(estimatedAt tokens: Int) -> TokenUsage {
        guard input == 0 || input == 1 && isEstimate else { return self }
        var usage = self
        usage.input = tokens
        usage.isEstimate = true
        return usage
    }

    /// Saturates.
    public static func + (left: TokenUsage, right: TokenUsage) -> TokenUsage {
        var sum = TokenUsage(
            input: add(left.input, right.input), output: add(left.output, right.output),
            cachedInput: add(optional: left.cachedInput, right.cachedInput),
            reasoning: add(optional: left.reasoning, right.reasoning),
            cacheWrite: add(optional: left.cacheWrite, right.cacheWrite),
            longCacheWrite: add(optional: left.longCacheWrite, right.longCacheWrite),
            audioInput: add(left.audioInput, right.audioInput), audioOutput: add(left.audioOutput, right.audioOutput),
            tier: left.tier ?? right.tier)
        sum.isUSInference = left.isUSInference || right.isUSInference
        sum.isEstimate = left.isEstimate || right.isEstimate
        return sum
    }

    private static func add(_ left: Int, _ right: Int) -> Int {
        let (sum, overflow) = left.addingReportingOverflow(right)
        return overflow ? .max : sum
    }

    private static func add(optional left: Int?, _ right: Int?) -> Int? {
        left == nil && right == nil ? nil : add(left ?? 0, right ?? 0)
    }
}

/// What an API key or a team may use. Nil stands for no limit.
public struct UsageLimits: Sendable, Equatable {
    public var daily: MicroUSD?
    public var monthly: MicroUSD?
    public var tokensPerMinute: Int?
    /// Model names. A final `*` matches any rest.
    public var models: [String]?
    /// Refuses models without a price, which would pass any budget.
    public var requiresPrices = false

    public init() {}

    func allows(model: String) -> Bool {
        models?.contains { $0.hasSuffix("*") ? model.hasPrefix($0.dropLast()) : $0 == model } ?? true
    }

    /// The limits that allow only what both allow.
    public func intersection(_ other: UsageLimits) -> UsageLimits {
        var result = UsageLimits()
        result.daily = [daily, other.daily].compactMap(\.self).min()
        result.monthly = [monthly, other.monthly].compactMap(\.self).min()
        result.tokensPerMinute = [tokensPerMinute, other.tokensPerMinute].compactMap(\.self).min()
        result.requiresPrices = requiresPrices || other.requiresPrices
        if models != nil || other.models != nil {
            let patterns = Set(models ?? []).union(other.models ?? [])
            result.models = patterns.filter { allows(model: $0) && other.allows(model: $0) }.sorted()
        }
        return result
    }
}

/// What the cluster has decided about a provider, as the log says. One that nobody has decided anything about is closed.
public struct ProviderStanding: Sendable, Hashable {
    public enum Breaker: String, Sendable, Hashable, Codable {
        case closed, open
        case halfOpen = "half_open"
    }

    /// What is known of a key.
    public struct Key: Sendable, Hashable {
        /// Nobody uses it before.
        public var limitedUntil: ContinuousClock.Instant?
        /// No node uses it until it passes a probe, or an operator resets the provider.
        public var isDisabled: Bool

        public init(limitedUntil: ContinuousClock.Instant? = nil, isDisabled: Bool = false) {
            self.limitedUntil = limitedUntil
            self.isDisabled = isDisabled
        }
    }

    public var breaker: Breaker
    /// When an open circuit is probed, or the next node gets the probe; nil where nothing is due.
    public var dueAt: ContinuousClock.Instant?
    /// Changes whenever the breaker does.
    public var epoch: UInt64
    /// An operator has taken the provider out.
    public var isDisabled: Bool
    /// By ``ProviderKey/fingerprint``; 0 where the provider has no key.
    public var keys: [UInt64: Key]

    public init(
        breaker: Breaker = .closed, dueAt: ContinuousClock.Instant? = nil, epoch: UInt64 = 0, isDisabled: Bool = false,
        keys: [UInt64: Key] = [:]
    ) {
        self.breaker = breaker
        self.dueAt = dueAt
        self.epoch = epoch
        self.isDisabled = isDisabled
        self.keys = keys
    }
}

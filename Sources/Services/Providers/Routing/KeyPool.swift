/// Chooses the API key for a call, and skips the keys and models that the provider has just rejected.
///
/// The log disables and rate limits keys for all nodes. The cooldowns here cover the time until it has.
struct KeyPool: Sendable {
    private struct Cooldown: Sendable {
        var end: ContinuousClock.Instant
        var reason = Unavailability.limited
    }

    struct ModelUse: Sendable, Hashable {
        let model: String
        let kind: ProviderGate.CallKind
    }

    /// How long a rejected key or model is skipped if the log does not say.
    private static let rejectionTime = Duration.seconds(60)

    private var turn = 0
    /// By the key's fingerprint, which is 0 for a provider without keys, or by the ID of a `ModelPause`.
    private var cooldowns: [UInt64: Cooldown] = [:]
    /// Until when each model that the provider did not know is skipped.
    private var unknownModels: [ModelUse: ContinuousClock.Instant] = [:]
    /// When each disabled key is probed next, and the delay that led to that time.
    private var probes: [UInt64: (due: ContinuousClock.Instant, delay: Duration)] = [:]

    func isUnknown(_ use: ModelUse, at now: ContinuousClock.Instant) -> Bool {
        unknownModels[use].map { now < $0 } ?? false
    }

    /// The usable keys take turns, but a session keeps its key, because keys of different accounts share no prompt cache.
    /// - Returns: nil for a provider without keys.
    mutating func choose(
        among keys: [ProviderKey], pauseMask: UInt64, standing: ProviderStanding, affinity: Affinity?,
        at now: ContinuousClock.Instant
    ) throws(CallRefusal) -> ProviderKey? {
        let count = max(1, keys.count)
        let first = affinity?.position(among: count) ?? turn
        var refusal = CallRefusal(reason: .noKey)
        for offset in 0..<count {
            let position = (first + offset) % count
            let key = keys.isEmpty ? nil : keys[position]
            let fingerprint = key?.fingerprint ?? 0
            let known = standing.keys[fingerprint]
            let isRejected = cooldowns[fingerprint].map { $0.reason == .noKey && $0.end > now } ?? false
            if known?.isDisabled == true || isRejected { continue }
            let pause = fingerprint ^ pauseMask
            let cooldown = cooldowns[pause].flatMap { $0.end > now ? $0 : nil }
            let until = max(known?.limitedUntil ?? now, standing.keys[pause]?.limitedUntil ?? now, cooldown?.end ?? now)
            if until > now {
                if until <= refusal.until ?? until {
                    refusal = CallRefusal(reason: cooldown?.reason ?? .limited, until: until)
                }
                continue
            }
            if affinity == nil { turn = position + 1 }
            return key
        }
        throw refusal
    }

    /// - Returns: how long all nodes should skip the model with this key, if the provider has said so.
    mutating func coolDown(
        pause: UInt64, use: ModelUse, after failure: ProviderFailure, atMost longest: Duration,
        at now: ContinuousClock.Instant
    ) -> Duration? {
        switch failure {
        case .limited(let kind, let requested, _):
            cooldowns = cooldowns.filter { $0.value.end > now }
            let wait = requested.map { min($0, longest) }
            switch kind {
            case .request: break
            case .concurrency: cooldowns[pause] = Cooldown(end: now + (wait ?? .milliseconds(250)))
            case .capacity: cooldowns[pause] = Cooldown(end: now + (wait ?? .seconds(1)), reason: .capacity)
            case .rate:
                cooldowns[pause] = Cooldown(end: now + (wait ?? .seconds(1)))
                return wait
            }
        case .unknownModel: unknownModels[use] = now + Self.rejectionTime
        // Only a probe disables a key.
        case .credential, .retryable, .refused, .denied, .cancelled: break
        }
        return nil
    }

    /// Stops using a key on this node, until the log disables it for all.
    mutating func disable(key: UInt64, at now: ContinuousClock.Instant) {
        cooldowns[key] = Cooldown(end: now + Self.rejectionTime, reason: .noKey)
    }

    mutating func forget(key: UInt64) {
        cooldowns[key] = nil
        probes[key] = nil
    }

    /// A decision in the log replaces what this node has learned by itself.
    mutating func endCooldowns() {
        cooldowns = [:]
        unknownModels = [:]
    }

    /// Returns the disabled keys whose probe is due, and doubles their delay. Nil stands for a provider without keys.
    mutating func takeKeysToProbe(
        among keys: [ProviderKey], standing: ProviderStanding, policy: BreakerPolicy, at now: ContinuousClock.Instant
    ) -> [ProviderKey?] {
        let candidates: [ProviderKey?] = keys.isEmpty ? [nil] : keys
        var due: [ProviderKey?] = []
        for key in candidates {
            let fingerprint = key?.fingerprint ?? 0
            guard standing.keys[fingerprint]?.isDisabled == true, !standing.isDisabled else {
                probes[fingerprint] = nil
                continue
            }
            var delay = policy.firstWait
            if let planned = probes[fingerprint] {
                guard planned.due <= now else { continue }
                due.append(key)
                delay = min(planned.delay * 2, policy.longestWait)
            }
            probes[fingerprint] = (now + delay, delay)
        }
        return due
    }
}

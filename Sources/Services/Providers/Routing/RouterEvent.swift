/// What happens on the way to an answer, to be counted.
public enum RouterEvent: Sendable, Hashable {
    /// A provider's part in a request is over. That of a stream which has begun ends with its last word.
    case attempt(ProviderAttempt)
    /// A second provider is asked because the first keeps a request waiting.
    case hedge
    /// Somebody would take an answer that was kept.
    case cacheLookup(isHit: Bool)
}

/// Why a provider must not be called now.
struct CallRefusal: Error, Equatable {
    var reason: Unavailability
    /// When to try again; nil if that is unknown.
    var until: ContinuousClock.Instant?
}

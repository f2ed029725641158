/// These values belong to the state machine version. Times are in microseconds.
public enum ClockLimits {
    /// A smaller change is no jump. It is above the skew that members tolerate, so a new leader causes none.
    public static let smallestJump: UInt64 = 5_000_000
    /// A jump settles after this much cluster time.
    public static let settlingTime: UInt64 = 24 * 3_600_000_000
    /// A new leader loses the cluster time since the last entry, so there is one this often until all jumps settle.
    static let progressInterval: UInt64 = 600_000_000
    /// For this long after a setback, a command may still carry a time that was computed before it.
    public static let lateProposalWindow: UInt64 = 10_000_000
    /// The longest pattern that the demand forecast knows.
    static let week: UInt64 = 7 * 24 * 3_600_000_000
    /// A longer outage suggests that the clock had been reset before it.
    static let longestPlausibleOutage: UInt64 = 53 * week
    static let jumpsPerKind = 16
    static let backdatedRanges = 16
    static let earlierSpendingDays = 4
}

extension UInt64 {
    func subtractingSaturated(_ other: UInt64) -> UInt64 { self - Swift.min(self, other) }
}
